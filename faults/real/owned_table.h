// An nftables table inside one host's namespace that lives as long as its context: it is owned by our netlink socket,
// so the kernel removes it with us, however we end.
#pragma once

#include <memory>
#include <string>

#include "broker/base/result.h"
#include "faults/real/switch.h"

struct nft_ctx;

namespace ordeal::nemesis {

struct FreeNftContext {
  void operator()(nft_ctx* context) const;
};
using NftContext = std::unique_ptr<nft_ctx, FreeNftContext>;

Result<NftContext> open_nftables();  // in the calling thread's network namespace; errors are buffered

// `body`: the table's chains, in nft's language. `purpose` names it in the error.
Result<NftContext> create_owned_table(const Host& host, const std::string& name, const std::string& body,
                                      const std::string& purpose);

}  // namespace ordeal::nemesis
