#include "checker/models/register_history.h"

#include <fmt/format.h>

#include <algorithm>
#include <unordered_map>

#include "checker/formats/register_operations.h"

namespace ordeal::models {
namespace {

using cycles::txn_name;

class RegisterReader {
 public:
  RegisterReader(const Value& initial, Findings& findings) : initial_(initial), findings_(findings) {}

  Result<RegisterHistory> run(bool unrecorded_writes) {
    const auto count = static_cast<std::uint32_t>(findings_.history().operations.size());
    out_.transactions.reserve(count);
    out_.accesses.reserve(std::size_t{4} * count);
    out_.versions.reserve(std::size_t{2} * count);
    for (std::uint32_t t = 0; t < count; ++t) ORDEAL_TRY(take(t));
    if (unrecorded_writes) assume_writers();
    std::vector<bool> committed(out_.size());
    for (std::uint32_t t = 0; t < count; ++t) {
      if (outcomes_[t] != Outcome::ok) continue;
      committed[t] = true;
      RegisterHistory::Transaction& transaction = out_.transactions[t];
      std::uint32_t kept = transaction.begin;
      for (const auto access : out_.of(t)) {
        if (access.write ? !is_installed(access.version) : !check_read(t, access.version)) continue;
        if (const auto writer = out_.versions[access.version].writer; writer != kNone) committed[writer] = true;
        out_.accesses[kept++] = access;
      }
      transaction.end = kept;
    }
    for (std::uint32_t t = 0; t < count; ++t)
      if (outcomes_[t] != Outcome::ok) settle_unacknowledged(out_.transactions[t], committed[t]);
    return std::move(out_);
  }

 private:
  struct Key {
    std::uint32_t initial = 0;                    // a version
    std::uint32_t transaction = kNone;            // the last one that accessed the key; the rest is about it
    std::uint32_t seen = kNone, written = kNone;  // the version that it accessed last, and the one that it wrote last
    std::uint32_t first_read = kNone;             // the version that it read before any write
  };
  struct Facts {
    std::uint32_t updater = kNone;  // the first transaction that read this version and then wrote its key
    bool overwritten = false;       // by its own writer
  };

  std::uint32_t version_of(std::uint32_t key, const Value& value) {
    if (value == *out_.versions[keys_[key].initial].value) return keys_[key].initial;
    const std::uint32_t number = numbering_.of(value, key);
    if (number == version_by_number_.size()) version_by_number_.push_back(add_version(key, value));
    return version_by_number_[number];
  }

  std::uint32_t add_version(std::uint32_t key, const Value& value) {
    out_.versions.push_back({.key = key, .value = &value});
    facts_.emplace_back();
    return static_cast<std::uint32_t>(out_.versions.size() - 1);
  }

  [[nodiscard]] std::string text(std::uint32_t version) const { return brief_edn(*out_.versions[version].value); }
  [[nodiscard]] std::string key_of(std::uint32_t version) const {
    return brief_edn(*out_.keys[out_.versions[version].key]);
  }

  Status take(std::uint32_t t) {
    const Operation& operation = findings_[t];
    ORDEAL_TRY(formats::register_operations(findings_.history(), operation, parsed_));
    const auto begin = static_cast<std::uint32_t>(out_.accesses.size());
    for (const formats::RegisterOperation& micro : parsed_) {
      const std::uint32_t key = key_numbers_.of(operation, *micro.key);
      if (key == keys_.size()) {
        out_.keys.push_back(micro.key);
        keys_.push_back({add_version(key, *formats::initial_value(&initial_, *micro.key))});
      }
      if (keys_[key].transaction != t) keys_[key] = {keys_[key].initial, t};
      const std::uint32_t version = version_of(key, *micro.value);
      if (micro.write)
        ORDEAL_TRY(write(t, keys_[key], version));
      else
        read(t, keys_[key], version);
      keys_[key].seen = version;
    }
    outcomes_.push_back(operation.outcome);
    out_.transactions.push_back({operation.invoke, operation.ret, operation.process, t, begin,
                                 static_cast<std::uint32_t>(out_.accesses.size())});
    return {};
  }

  Status write(std::uint32_t t, Key& key, std::uint32_t version) {
    RegisterHistory::Version& written = out_.versions[version];
    if (written.writer != kNone || version == key.initial)
      return fail(Errc::invalid_argument,
                  fmt::format("{}:{}: key {} also has the value {} {}, but values must be unique; the model "
                              "multi-register accepts repeated values",
                              findings_.history().name, findings_[t].line, key_of(version), text(version),
                              version == key.initial ? "initially"
                                                     : fmt::format("from line {}", findings_[written.writer].line)));
    written.writer = t;
    written.previous = key.first_read;
    if (key.written != kNone)
      facts_[key.written].overwritten = true;
    else if (key.first_read != kNone)
      update(t, key.first_read);
    key.written = version;
    out_.accesses.push_back({version, true});
    return {};
  }

  void update(std::uint32_t t, std::uint32_t version) {
    std::uint32_t& first = facts_[version].updater;
    if (first == kNone) {
      first = t;
      return;
    }
    findings_.add("lost-update", [&] {
      return witness_of(
          fmt::format("{} and {} both read {} from key {} and both wrote to it: one did not see the other",
                      txn_name(first), txn_name(t), text(version), key_of(version)),
          {first, t});
    });
  }

  void read(std::uint32_t t, Key& key, std::uint32_t version) {
    if (key.seen == version) return;
    if (key.seen == kNone)
      key.first_read = version;
    else
      findings_.add("internal", [&] {
        return witness_of(fmt::format("{} read {} from key {}, but its own operations imply {}", txn_name(t),
                                      text(version), key_of(version), text(key.seen)),
                          {t});
      });
    if (out_.versions[version].writer != t) out_.accesses.push_back({version, false});
  }

  void assume_writers() {
    for (std::uint32_t version = 0; version < out_.versions.size(); ++version) {
      if (version == keys_[out_.versions[version].key].initial) continue;
      const auto begin = static_cast<std::uint32_t>(out_.accesses.size());
      out_.versions[version].writer = out_.size();
      out_.accesses.push_back({version, true});
      out_.transactions.push_back({.process = INT64_MIN, .id = out_.size(), .begin = begin, .end = begin + 1});
      outcomes_.push_back(Outcome::info);
    }
  }

  [[nodiscard]] bool is_installed(std::uint32_t version) const { return !facts_[version].overwritten; }

  // Returns whether `t` read a version that another transaction can have installed, or the initial one.
  bool check_read(std::uint32_t t, std::uint32_t version) {
    const std::uint32_t writer = out_.versions[version].writer;
    const auto report = [&](const char* anomaly, std::string_view rest) {
      findings_.add(anomaly, [&] {
        return witness_of(fmt::format("{} read {} from key {}{}", txn_name(t), text(version), key_of(version),
                                      fmt::format(fmt::runtime(rest), txn_name(writer))),
                          {t, writer});
      });
      return false;
    };
    if (writer == kNone)
      return version == keys_[out_.versions[version].key].initial ||
             report("garbage-read", ", which no transaction wrote; --initial sets the initial value");
    if (writer == t) return report("future-read", " before it wrote that value itself");
    if (outcomes_[writer] == Outcome::fail) return report("G1a", ", which {0} wrote, but {0} failed");
    return is_installed(version) || report("G1b", ", which {} wrote and then overwrote itself");
  }

  // A transaction with an unknown outcome whose writes were never read may as well have failed.
  void settle_unacknowledged(RegisterHistory::Transaction& transaction, bool committed) {
    const auto begin = out_.accesses.begin() + transaction.begin, end = out_.accesses.begin() + transaction.end;
    const auto dropped = [&](const auto access) { return !committed || !is_installed(access.version); };
    transaction.end = static_cast<std::uint32_t>(std::remove_if(begin, end, dropped) - out_.accesses.begin());
    transaction.returned = kNever;
  }

  const Value& initial_;
  Findings& findings_;
  RegisterHistory out_;
  formats::RegisterKeys key_numbers_;
  formats::Numbering numbering_;
  std::vector<std::uint32_t> version_by_number_;
  std::vector<formats::RegisterOperation> parsed_;
  std::vector<Key> keys_;
  std::vector<Facts> facts_;       // by version
  std::vector<Outcome> outcomes_;  // by transaction
};

}  // namespace

bool RegisterHistory::has_read_and_write() const {
  for (std::uint32_t t = 0; t < size(); ++t)
    if (std::ranges::any_of(of(t), &Access::write) && !std::ranges::all_of(of(t), &Access::write)) return true;
  return false;
}

RegisterHistory RegisterHistory::only(std::span<const std::uint32_t> kept) const {
  RegisterHistory out;
  std::unordered_map<std::uint32_t, std::uint32_t> new_keys, new_versions;
  // Returns kNone for a version whose writer is not kept.
  const auto renumber = [&](std::uint32_t old) {
    if (old == kNone) return kNone;
    Version version = versions[old];
    if (version.writer != kNone) {
      const auto writer = std::ranges::lower_bound(kept, version.writer);
      if (writer == kept.end() || *writer != version.writer) return kNone;
      version.writer = static_cast<std::uint32_t>(writer - kept.begin());
    }
    const auto [key, new_key] = new_keys.try_emplace(version.key, out.keys.size());
    if (new_key) out.keys.push_back(keys[version.key]);
    const auto [found, fresh] = new_versions.try_emplace(old, out.versions.size());
    if (fresh) out.versions.push_back({key->second, version.writer, kNone, version.value});
    return found->second;
  };
  for (const std::uint32_t t : kept) {
    Transaction& transaction = out.transactions.emplace_back(transactions[t]);
    transaction.begin = static_cast<std::uint32_t>(out.accesses.size());
    for (const Access access : of(t)) {
      const std::uint32_t version = renumber(access.version);
      if (version == kNone) continue;
      out.accesses.push_back({version, access.write});
      const std::uint32_t previous = access.write ? renumber(versions[access.version].previous) : kNone;
      if (previous != kNone) out.versions[version].previous = previous;
    }
    transaction.end = static_cast<std::uint32_t>(out.accesses.size());
  }
  return out;
}

RegisterHistory RegisterHistory::with_overwritten_reads_only() const {
  RegisterHistory out = *this;
  std::vector<std::uint32_t> updater(versions.size(), kNone);
  out.accesses.clear();
  for (std::uint32_t t = 0; t < size(); ++t) {
    for (const auto [version, write] : of(t))
      if (write && versions[version].previous != kNone) updater[versions[version].previous] = t;
    out.transactions[t].begin = static_cast<std::uint32_t>(out.accesses.size());
    for (const Access access : of(t))
      if (access.write || updater[access.version] == t) out.accesses.push_back(access);
    out.transactions[t].end = static_cast<std::uint32_t>(out.accesses.size());
  }
  return out;
}

Result<RegisterHistory> read_register_history(const Value& initial, bool unrecorded_writes, Findings& findings) {
  return RegisterReader(initial, findings).run(unrecorded_writes);
}

}  // namespace ordeal::models
