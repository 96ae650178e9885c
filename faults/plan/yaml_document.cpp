#include "faults/plan/yaml_document.h"

#include <fmt/format.h>
#include <yaml-cpp/eventhandler.h>

#include <algorithm>
#include <cctype>
#include <set>
#include <sstream>
#include <vector>

#include "broker/base/printable.h"
#include "faults/plan/encoding.h"
#include "faults/plan/limits.h"
#include "faults/plan/reader.h"

namespace ordeal::plan {
namespace {

constexpr std::string_view kMergeKey = "<<";

struct Rejection : YAML::Exception {
  using YAML::Exception::Exception;
};

[[noreturn]] void reject_nesting(const YAML::Mark& mark) {
  throw Rejection(mark, fmt::format("the file is nested too deeply: the limit is {} levels", kNestingMax));
}

// Measures a document as if its aliases were expanded, without expanding them, and throws Rejection at a limit.
class LimitCheck final : public YAML::EventHandler {
 public:
  [[nodiscard]] bool has_merge_key() const { return has_merge_key_; }

  void OnDocumentStart(const YAML::Mark& mark) override {
    // yaml-cpp reports a stray comma as an endless series of empty documents.
    if (++documents_ > kNestingMax) throw Rejection(mark, "unexpected text after the end of the YAML document");
  }
  void OnDocumentEnd() override {}
  void OnNull(const YAML::Mark& mark, YAML::anchor_t anchor) override { add(mark, anchor, {.values = 1}); }
  void OnAlias(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    const auto found = anchors_.find(anchor);
    if (found == anchors_.end()) throw Rejection(mark, "an alias refers to a value that contains the alias");
    add(mark, YAML::NullAnchor, found->second);
  }
  void OnScalar(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                const std::string& value) override {
    check_start(mark, tag);
    has_merge_key_ = has_merge_key_ || value == kMergeKey;
    add(mark, anchor, {.values = 1, .bytes = value.size()});
  }
  void OnSequenceStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                       YAML::EmitterStyle::value) override {
    open(mark, tag, anchor);
  }
  void OnMapStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                  YAML::EmitterStyle::value) override {
    open(mark, tag, anchor);
  }
  void OnSequenceEnd() override { close(); }
  void OnMapEnd() override { close(); }

 private:
  struct Size {
    std::size_t values = 0;
    std::size_t bytes = 0;
    std::size_t levels = 0;
  };
  struct Collection {
    YAML::anchor_t anchor = YAML::NullAnchor;
    Size before;  // the totals when it was opened
    std::size_t levels_inside = 0;
  };

  void check_start(const YAML::Mark& mark, const std::string& tag) const {
    if (documents_ > 1)
      throw Rejection(mark, "a second YAML document starts here; remove it, or correct the indentation");
    if (tag.size() > 1 && !tag.starts_with("tag:yaml.org,2002:"))
      throw Rejection(mark,
                      "the YAML tag " + tag.substr(0, 64) + " is not supported; quote a value that starts with '!'");
  }

  void open(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor) {
    check_start(mark, tag);
    const Size before = total_;
    add(mark, YAML::NullAnchor, {.values = 1, .levels = 1});
    open_.push_back({.anchor = anchor, .before = before});
  }

  void close() {
    const Collection closed = open_.back();
    open_.pop_back();
    record(closed.anchor,
           {total_.values - closed.before.values, total_.bytes - closed.before.bytes, closed.levels_inside + 1});
  }

  void add(const YAML::Mark& mark, YAML::anchor_t anchor, Size size) {
    total_.values += size.values;
    total_.bytes += size.bytes;
    if (open_.size() + size.levels > kNestingMax) reject_nesting(mark);
    if (total_.values > kValuesMax)
      throw Rejection(
          mark, fmt::format("the file exceeds the limit of {} values, counting each alias as a copy", kValuesMax));
    if (total_.bytes > kExpandedBytesMax)
      throw Rejection(mark,
                      fmt::format("aliases expand the file beyond the limit of {} MiB", kExpandedBytesMax >> 20U));
    record(anchor, size);
  }

  void record(YAML::anchor_t anchor, Size size) {
    if (anchor != YAML::NullAnchor) anchors_[anchor] = size;
    if (!open_.empty()) open_.back().levels_inside = std::max(open_.back().levels_inside, size.levels);
  }

  std::vector<Collection> open_;
  std::map<YAML::anchor_t, Size> anchors_;
  Size total_;
  std::size_t documents_ = 0;
  bool has_merge_key_ = false;
};

// yaml-cpp buffers all tokens of nested brackets before it reports the first, so extreme nesting is rejected earlier.
// Brackets in strings and comments count too, which is why this bound is far above kNestingMax.
void check_brackets(std::string_view text) {
  constexpr int kOpenBracketsMax = 1000;
  YAML::Mark mark;
  int open = 0;
  for (const char c : text) {
    if ((c == ']' || c == '}') && open > 0) --open;
    if ((c == '[' || c == '{') && ++open > kOpenBracketsMax) reject_nesting(mark);
    mark.line += c == '\n' ? 1 : 0;
    mark.column = c == '\n' ? 0 : mark.column + 1;
  }
}

// Replaces each `<<: *defaults` by the entries of `defaults` that the mapping does not have itself.
void apply_merge_keys(const YAML::Node& target) {
  YAML::Node node = target;  // a handle to the same node
  std::vector<YAML::Node> sources;
  std::set<std::string> keys;
  for (const auto& entry : node) {
    if (node.IsSequence()) {
      apply_merge_keys(entry);
      continue;
    }
    apply_merge_keys(entry.second);
    const bool is_new = keys.insert(entry.first.Scalar()).second;
    if (entry.first.Scalar() != kMergeKey) continue;
    if (!is_new) throw Rejection(entry.first.Mark(), "'<<' is given twice; write <<: [*a, *b]");
    if (!entry.second.IsSequence()) sources.push_back(entry.second);
    for (std::size_t i = 0; entry.second.IsSequence() && i < entry.second.size(); ++i)
      sources.push_back(entry.second[i]);
  }
  if (keys.contains(std::string(kMergeKey))) node.remove(std::string(kMergeKey));
  for (const YAML::Node& source : sources) {
    if (!source.IsMap()) throw Rejection(source.Mark(), "'<<' takes a mapping or a list of mappings");
    for (const auto& entry : source)
      if (keys.insert(entry.first.Scalar()).second) node.force_insert(entry.first, entry.second);
  }
}

// yaml-cpp does not name the common causes of syntax errors, and may report the error one line later.
std::string describe_syntax_error(const std::string& text, const YAML::Exception& error, const std::string& origin) {
  std::istringstream lines(text);
  std::string line;
  const bool is_json = text.starts_with('{');  // tabs are legal between brackets
  for (int number = 0; !is_json && number <= error.mark.line && std::getline(lines, line); ++number) {
    if (number + 1 < error.mark.line) continue;
    const auto at = [&](std::size_t column, std::string_view cause) {
      return fmt::format("{}:{}:{}: {}", origin, number + 1, column + 1, cause);
    };
    if (const std::size_t column = line.find_first_not_of(" -"); column != std::string::npos && line[column] == '\t')
      return at(column, "the line is indented with a tab; YAML allows only spaces");
    if (const std::size_t column = line.find("\u00A0"); column != std::string::npos)
      return at(column, "the line has a no-break space (U+00A0); replace it with a space");
    if (line.starts_with("```")) return at(0, "the line is a Markdown code fence; remove it");
  }
  return fmt::format("{}: invalid YAML: {}", position(origin, error.mark), printable(error.msg));
}

void add_places(const YAML::Node& node, const std::string& path, const std::string& origin, Places& places) {
  constexpr std::size_t kPathMax = 512;  // long keys would otherwise be copied once for each value below them
  if (path.size() > kPathMax) return;
  std::size_t index = 0;
  for (const auto& entry : node) {
    const std::string child =
        node.IsMap() ? fmt::format("{}.{}", path, entry.first.Scalar()) : fmt::format("{}[{}]", path, index++);
    places.emplace(child, position(origin, node.IsMap() ? entry.first.Mark() : entry.Mark()));
    add_places(node.IsMap() ? entry.second : static_cast<const YAML::Node&>(entry), child, origin, places);
  }
}

}  // namespace

Result<YamlDocument> load_yaml(std::string_view bytes, const std::string& origin) {
  const Result<std::string> text = decode_text(bytes, origin);
  if (!text) return fail(text.error());
  try {
    check_brackets(*text);
    std::istringstream stream(*text);
    YAML::Parser parser(stream);
    LimitCheck check;
    while (parser.HandleNextDocument(check)) {
    }
    const YAML::Node root = YAML::Load(*text);
    if (check.has_merge_key()) apply_merge_keys(root);
    return YamlDocument{*text, root};
  } catch (const Rejection& error) {
    return fail(Errc::invalid_argument, fmt::format("{}: {}", position(origin, error.mark), printable(error.msg)));
  } catch (const YAML::Exception& error) {
    return fail(Errc::invalid_argument, describe_syntax_error(*text, error, origin));
  }
}

Places places_of(const YAML::Node& root, const std::string& origin) {
  Places places;
  if (!root.IsMap()) return places;
  for (const auto& entry : root) {
    const std::string& key = entry.first.Scalar();
    places.emplace(key, position(origin, entry.first.Mark()));
    if (key == "workload" || key == "cluster" || key == "app") add_places(entry.second, key, origin, places);
  }
  return places;
}

std::string place_of_error(const Places& places, const std::string& section, std::string_view message) {
  std::string path = section;
  std::string word;
  for (const char c : std::string(message) + " ") {
    if (std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_' || c == '.' || c == '-') {
      word += c;
      continue;
    }
    if (std::string child = fmt::format("{}.{}", path, word); places.contains(child)) path = std::move(child);
    word.clear();
  }
  const auto found = places.find(path);
  return found == places.end() ? "" : found->second;
}

}  // namespace ordeal::plan
