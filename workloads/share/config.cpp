// The fields of the `share` section, with their ranges.
#include "workloads/share/config.h"

#include <fmt/format.h>

#include "workloads/config/config_fields.h"

namespace ordeal::workload {

Result<ShareConfig> read_share_config(const LogConfig& config, const std::string& where) {
  using C = ShareConfig;
  using fields::number;
  const fields::Table<C> table{
      {"group", fields::text(&C::group)},
      {"workers", number(&C::workers, 0, 100)},
      {"session_timeout_ms", number(&C::session_timeout_ms, 1000, 1800000)},
      {"lock_ms", number(&C::lock_ms, 1000, 3600000)},
      {"delivery_limit", number(&C::delivery_limit, 2, 25)},
      {"lowered_limit", number(&C::lowered_limit, 0, 24)},
      {"lower_after_s", number(&C::lower_after_s, 0, 1e6)},
      {"poll_max", number(&C::poll_max, 1, 10000)},
      {"exact_share", number(&C::exact_share, 0, 1)},
      {"release_share", number(&C::release_share, 0, 1)},
      {"reject_share", number(&C::reject_share, 0, 1)},
      {"poison_share", number(&C::poison_share, 0, 1)},
      {"linger_share", number(&C::linger_share, 0, 1)},
      {"leave_every_s", number(&C::leave_every_s, 0, 1e6)},
      {"crash_every_s", number(&C::crash_every_s, 0, 1e6)},
      {"back_after_s", number(&C::back_after_s, 0, 3600)},
      {"slow_every_s", number(&C::slow_every_s, 0, 1e6)},
      {"slow_s", number(&C::slow_s, 0, 3600)},
  };
  Result<C> own = read_section<C>(config, "share", table, where);
  if (own && (own->lowered_limit == 1 || own->lowered_limit >= own->delivery_limit)) {
    return fail(Errc::invalid_argument,
                fmt::format("{}: share: lowered_limit is {}, but must be 0, or from 2 to below delivery_limit ({})",
                            where, own->lowered_limit, own->delivery_limit));
  }
  return own;
}

}  // namespace ordeal::workload
