// Values and tombstones in a compacted partition. A key is a slot of time, so a model also deletes the keys of its
// predecessors, and no key is written again after its deletion.
#include "workloads/probes/admin.h"
#include "workloads/probes/model.h"
#include "workloads/probes/records.h"

namespace ordeal::probes {
namespace {

class TableModel final : public Model {
 public:
  explicit TableModel(const ModelOptions& options)
      : client_(options.client), log_(*client_, {"probe-table", 0}), first_own_(current_key() + 1) {}

  env::Task<> begin() override {
    const ConfigMap configs{{"cleanup.policy", "compact"},
                            {"segment.ms", "200"},
                            {"min.cleanable.dirty.ratio", "0.01"},
                            {"delete.retention.ms", "100"}};
    co_await ensure_topic(client_, log_.at().topic, 1, 3, configs);
  }

  env::Task<> observe() override {
    client_->locate(log_.at());
    const std::int64_t key = client_->random().between(first_own_ - 1, current_key());
    if (!values_.contains(key)) co_return;
    const bool is_deleted = tombstones_.contains(key);
    if (is_deleted) {
      const bool is_shadowed = co_await has_record(tombstones_.at(key));
      if (is_shadowed) co_return;
    }
    const bool has_value = co_await has_record(values_.at(key));
    const std::string value = fmt::format("the value at offset {}", values_.at(key));
    if (has_value && is_deleted)
      throw Violation{"ReplicaTables", value + " has outlived its tombstone", {}, "outlived-tombstone"};
    if (!has_value && !is_deleted) throw Violation{"ReplicaTables", value + " is lost", {}, "value-removed"};
  }

  env::Task<> step() override {
    const bool deletes = client_->one_in(3);
    const std::int64_t key = current_key() - (deletes ? client_->random().between(1, 30) : 0);
    const std::string text = std::to_string(key);
    wire::BatchBuilder builder;
    builder.append(client_->env().scheduler.wall_ms(), as_bytes(text),
                   deletes ? std::nullopt : std::optional(as_bytes(text)));
    const Produced produced = co_await log_.produce(builder.build(), client_->version(7, 13));
    client_->expect_success(produced.error, "ReplicaTables", "a write of the key " + text);
    if (key >= first_own_) (deletes ? tombstones_ : values_)[key] = produced.base_offset;
  }

  [[nodiscard]] std::vector<TopicPartition> partitions() const override { return {log_.at()}; }

 private:
  [[nodiscard]] std::int64_t current_key() const { return client_->now().time_since_epoch() / 200ms; }

  env::Task<bool> has_record(Offset offset) {
    const wire::FetchRequest::FetchPartition from{.fetch_offset = offset};
    const auto response = co_await log_.fetch(from, false, false);
    client_->expect_success(response.error_code, "ReplicaTables", "a fetch");
    require(response.high_watermark > offset || client_->view().nodes().size() > 1, "LogContent",
            fmt::format("the log ends at {}, but {} was acknowledged", response.high_watermark, offset));
    if (response.high_watermark <= offset) throw Inconclusive();  // a new leader has not heard from its followers
    const Fetched fetched = decode_batches(response);
    co_return !fetched.records.empty() && fetched.records.front().offset == offset;
  }

  ProbeClient* client_;
  ProbeLog log_;
  std::int64_t first_own_;                 // no delayed request of an earlier model has this key or a later one
  std::map<std::int64_t, Offset> values_;  // the latest of each key
  std::map<std::int64_t, Offset> tombstones_;
};

}  // namespace

std::unique_ptr<Model> make_table_model(const ModelOptions& options) { return std::make_unique<TableModel>(options); }

}  // namespace ordeal::probes
