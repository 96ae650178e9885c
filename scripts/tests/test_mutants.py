"""The mutants of `ordeal mutate`, and the changed lines of `ordeal sim --changed`."""

from collections import Counter

from tree import ROOT

from ordeal.simulation import changed
from ordeal.validation import mutants

SOURCE = """void Raft::vote(int term) {
  if (term < term_ || name == "a)") return;
  if (switches_.active(Bug::x)) return;
  if (leader == nullptr) return;
  int copy = term;
  voted_ = true;
}

void assert_sound() {
  if (a < b) return;
}
"""


def found_in(tmp_path, text):
    (tmp_path / "broker" / "meta").mkdir(parents=True)
    (tmp_path / "broker" / "meta" / "raft.cpp").write_text(text)
    return mutants.every_mutant(tmp_path)


def test_only_decisions_and_writes_of_the_correct_broker_are_changed(tmp_path):
    assert [(one.line, one.changed) for one in found_in(tmp_path, SOURCE)] == [
        (2, 'term <= term_ || name == "a)"'),
        (2, 'term < term_ || name != "a)"'),
        (2, 'name == "a)"'),
        (2, "term < term_"),
        (6, ""),
    ]


def test_a_mutant_is_found_again_in_another_revision(tmp_path):
    second = found_in(tmp_path, "void f() {\n  seen_ = 1;\n  seen_ = 1;\n}\n")[1]
    other = "// A comment.\nvoid f() {\n  seen_ = 1;\n  more();\n  seen_ = 1;\n}\n"
    assert second.start_in(other) == other.rindex("seen_") and second.start_in("void f() {\n  seen_ = 1;\n}\n") is None


def test_a_sample_has_all_kinds_and_depends_only_on_its_seed():
    sample = mutants.sample(ROOT, 1, 40)
    assert len(sample) == 40 and min(Counter(one.kind for one in sample)[kind] for kind in mutants.KINDS) >= 10
    assert sample == mutants.sample(ROOT, 1, 40) != mutants.sample(ROOT, 2, 40)


def test_a_diff_yields_its_lines_of_code():
    diff = (
        "--- a/broker/a.cpp\n+++ b/broker/a.cpp\n@@ -3 +3,3 @@\n-old();\n+// why\n+first();\n+}\n@@ -9,2 +10,0 @@\n-check();\n-more();\n"
        "--- a/broker/a_test.cpp\n+++ b/broker/a_test.cpp\n@@ -1 +1 @@\n+test();\n"
        "--- a/broker/gone.cpp\n+++ /dev/null\n@@ -1 +0,0 @@\n-x();\n"
    )
    assert changed.lines_in(diff) == [("broker/a.cpp", 3), ("broker/a.cpp", 4), ("broker/a.cpp", 11)]
