#include "workloads/txn/config.h"

#include "workloads/config/config_fields.h"

namespace ordeal::workload {

Result<TxnConfig> read_txn_config(const LogConfig& config, const std::string& where) {
  using C = TxnConfig;
  using fields::choice;
  using fields::number;
  using fields::text;
  const fields::Table<C> table{
      {"group", text(&C::group)},
      {"workers", number(&C::workers, 0, 100)},
      {"length_max", number(&C::length_max, 1, 1000)},
      {"poll_max", number(&C::poll_max, 1, 10000)},
      {"poll_wait_ms", number(&C::poll_wait_ms, 0, 60000)},
      {"poll_share", number(&C::poll_share, 0, 1)},
      {"await_share", number(&C::await_share, 0, 1)},
      {"abort_share", number(&C::abort_share, 0, 1)},
      {"subscribe_share", number(&C::subscribe_share, 0, 1)},
      {"reassign_every_s", number(&C::reassign_every_s, 0, 1e6)},
      {"assignor", choice(&C::assignor, {"range", "roundrobin", "cooperative-sticky"})},
      {"session_timeout_ms", number(&C::session_timeout_ms, 1000, 1800000)},
      {"transaction_timeout_ms", number(&C::transaction_timeout_ms, 1000, 900000)},
      {"crash_every_s", number(&C::crash_every_s, 0, 1e6)},
      {"back_after_s", number(&C::back_after_s, 0, 3600)},
      {"slow_every_s", number(&C::slow_every_s, 0, 1e6)},
      {"slow_s", number(&C::slow_s, 0, 3600)},
  };
  return read_section<C>(config, "txn", table, where);
}

}  // namespace ordeal::workload
