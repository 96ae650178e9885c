#include "broker/mutation/edges.h"

namespace ordeal::mutation {

#if ORDEAL_EDGES
// NOLINTBEGIN(bugprone-reserved-identifier,readability-identifier-naming,misc-use-internal-linkage,*-avoid-c-arrays)
extern "C" {
// The linker defines the bounds of the tables, in a program that has instrumented code.
[[gnu::weak]] extern bool __start___sancov_bools[], __stop___sancov_bools[];
[[gnu::weak]] extern const EdgeAddress __start___sancov_pcs[], __stop___sancov_pcs[];
// Code that Clang has instrumented passes the same bounds to these.
void __sanitizer_cov_bool_flag_init(bool* /*begin*/, bool* /*end*/) {}
void __sanitizer_cov_pcs_init(const EdgeAddress* /*begin*/, const EdgeAddress* /*end*/) {}
}
// NOLINTEND(bugprone-reserved-identifier,readability-identifier-naming,misc-use-internal-linkage,*-avoid-c-arrays)

std::span<bool> edge_flags() { return {__start___sancov_bools, __stop___sancov_bools}; }
std::span<const EdgeAddress> edge_addresses() { return {__start___sancov_pcs, __stop___sancov_pcs}; }
#else
std::span<bool> edge_flags() { return {}; }
std::span<const EdgeAddress> edge_addresses() { return {}; }
#endif

}  // namespace ordeal::mutation
