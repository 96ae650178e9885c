#include "faults/real/owned_table.h"

#include <fmt/format.h>
#include <nftables/libnftables.h>

#include "faults/real/netns.h"

namespace ordeal::nemesis {

void FreeNftContext::operator()(nft_ctx* context) const { ::nft_ctx_free(context); }

Result<NftContext> open_nftables() {
  NftContext context(::nft_ctx_new(NFT_CTX_DEFAULT));
  if (!context) return fail(Errc::unsupported, "libnftables cannot talk to the kernel");
  ::nft_ctx_buffer_error(context.get());
  return context;
}

Result<NftContext> create_owned_table(const Host& host, const std::string& name, const std::string& body,
                                      const std::string& purpose) {
  const InNetns inside(host.netns.get());
  auto context = open_nftables();
  const std::string table = fmt::format("table ip {} {{\n  flags owner;\n{}}}", name, body);
  if (context && ::nft_run_cmd_from_buffer(context->get(), table.c_str()) != 0) {
    const std::string why = ::nft_ctx_get_error_buffer(context->get());
    return fail(Errc::unsupported, fmt::format("nftables cannot {} in {}: {}", purpose, host.id, why));
  }
  return context;
}

}  // namespace ordeal::nemesis
