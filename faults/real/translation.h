// Makes the addresses that a foreign cluster advertises mean our hosts, inside one namespace: there a connection to a
// broker's own address, loopback included, ends at the host that stands for that broker.
//
// An nftables table of that namespace. Nothing outside the namespace is touched.
#pragma once

#include <map>
#include <memory>

#include "broker/base/result.h"
#include "faults/real/nftables.h"
#include "faults/real/sockets.h"
#include "faults/real/switch.h"

namespace ordeal::nemesis {

// `moved`: what is dialled, and where it leads. For as long as the table lives.
Result<NftTable> translate_addresses(const Host& host, const std::map<Place, Place>& moved);

}  // namespace ordeal::nemesis
