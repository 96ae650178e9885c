#include "broker/mutation/edges.h"

namespace ordeal::mutation {
namespace {

constinit std::span<bool> registered_flags;
constinit std::span<const EdgeAddress> registered_addresses;

}  // namespace

std::span<bool> edge_flags() { return registered_flags; }
std::span<const EdgeAddress> edge_addresses() { return registered_addresses; }

#if ORDEAL_EDGES
// Instrumented code calls these before main(), with the bounds of the whole program's tables.
// NOLINTBEGIN(bugprone-reserved-identifier,readability-identifier-naming,misc-use-internal-linkage)
extern "C" void __sanitizer_cov_bool_flag_init(bool* begin, bool* end) { registered_flags = {begin, end}; }
extern "C" void __sanitizer_cov_pcs_init(const EdgeAddress* begin, const EdgeAddress* end) {
  registered_addresses = {begin, end};
}
// NOLINTEND(bugprone-reserved-identifier,readability-identifier-naming,misc-use-internal-linkage)
#endif

}  // namespace ordeal::mutation
