#include "faults/real/nftables.h"

#include <endian.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>

#include <algorithm>
#include <array>
#include <span>

#include "broker/base/check.h"

namespace ordeal::nemesis {

namespace {

constexpr std::size_t kElementsPerMessage = 1000;  // the length of a nested attribute has 16 bits
constexpr std::uint32_t kFirstRegister = NFT_REG32_00;

struct FieldLayout {
  bool meta;             // the field is packet metadata and not a part of a header
  std::uint32_t source;  // the metadata key, or the header
  std::uint32_t offset;
  std::uint32_t size;
  std::uint32_t display_type;  // the kernel only stores it; `nft list ruleset` needs it to print set elements
};

const FieldLayout& layout_of(NftField field) {
  static constexpr std::array<FieldLayout, 9> kLayouts = {{
      {true, NFT_META_IIF, 0, 4, 20},
      {true, NFT_META_OIF, 0, 4, 20},
      {true, NFT_META_L4PROTO, 0, 1, 12},
      {false, NFT_PAYLOAD_NETWORK_HEADER, 12, 1, 4},
      {false, NFT_PAYLOAD_NETWORK_HEADER, 12, 4, 7},
      {false, NFT_PAYLOAD_NETWORK_HEADER, 16, 4, 7},
      {false, NFT_PAYLOAD_TRANSPORT_HEADER, 0, 2, 13},
      {false, NFT_PAYLOAD_TRANSPORT_HEADER, 2, 2, 13},
      {false, NFT_PAYLOAD_TRANSPORT_HEADER, 13, 1, 14},
  }};
  return kLayouts.at(static_cast<std::size_t>(field));
}

// A short field is the first bytes of its word.
static_assert(std::endian::native == std::endian::little);

void put_number(NetlinkMessage& message, std::uint16_t type, std::uint32_t number) {
  message.attribute(type, htonl(number));
}

NetlinkMessage& nest(NetlinkMessage& message, std::uint16_t type) { return message.begin(type | NLA_F_NESTED); }

void put_data(NetlinkMessage& message, std::uint16_t type, const void* data, std::size_t size) {
  nest(message, type).attribute_bytes(NFTA_DATA_VALUE, data, size).end();
}

NetlinkMessage batch_marker(std::uint16_t type) {
  NetlinkMessage message(type, 0);
  message.put(nfgenmsg{AF_UNSPEC, NFNETLINK_V0, htons(NFNL_SUBSYS_NFTABLES)});
  return message;
}

using AttributeBytes = std::span<const std::uint8_t>;

std::vector<AttributeBytes> attributes_of_type(AttributeBytes bytes, std::uint16_t type) {
  std::vector<AttributeBytes> found;
  while (bytes.size() >= sizeof(nlattr)) {
    nlattr header{};
    std::memcpy(&header, bytes.data(), sizeof header);
    if (header.nla_len < sizeof header || header.nla_len > bytes.size()) break;
    if ((header.nla_type & NLA_TYPE_MASK) == type) found.push_back(bytes.first(header.nla_len).subspan(sizeof header));
    bytes = bytes.subspan(std::min<std::size_t>(NLA_ALIGN(header.nla_len), bytes.size()));
  }
  return found;
}

// The result is empty if an attribute on the path is missing.
AttributeBytes attribute_at(AttributeBytes bytes, std::initializer_list<std::uint16_t> path) {
  for (const std::uint16_t type : path) {
    const auto found = attributes_of_type(bytes, type);
    bytes = found.empty() ? AttributeBytes() : found.front();
  }
  return bytes;
}

}  // namespace

NftRule& NftRule::expression(const char* name, Attributes attributes) {
  expressions_.emplace_back(name, std::move(attributes));
  return *this;
}

NftRule& NftRule::load(NftField field, std::uint32_t into) {
  const FieldLayout layout = layout_of(field);
  if (layout.meta) {
    return expression("meta", [=](NetlinkMessage& message) {
      put_number(message, NFTA_META_DREG, into);
      put_number(message, NFTA_META_KEY, layout.source);
    });
  }
  return expression("payload", [=](NetlinkMessage& message) {
    put_number(message, NFTA_PAYLOAD_DREG, into);
    put_number(message, NFTA_PAYLOAD_BASE, layout.source);
    put_number(message, NFTA_PAYLOAD_OFFSET, layout.offset);
    put_number(message, NFTA_PAYLOAD_LEN, layout.size);
  });
}

NftRule& NftRule::constant(std::uint32_t value, std::uint32_t into) {
  return expression("immediate", [=](NetlinkMessage& message) {
    put_number(message, NFTA_IMMEDIATE_DREG, into);
    put_data(message, NFTA_IMMEDIATE_DATA, &value, sizeof value);
  });
}

NftRule& NftRule::compare(NftField field, std::uint32_t operation, std::uint32_t value) {
  return load(field, kFirstRegister).expression("cmp", [=](NetlinkMessage& message) {
    put_number(message, NFTA_CMP_SREG, kFirstRegister);
    put_number(message, NFTA_CMP_OP, operation);
    put_data(message, NFTA_CMP_DATA, &value, layout_of(field).size);
  });
}

NftRule& NftRule::where(NftField field, std::uint32_t value) { return compare(field, NFT_CMP_EQ, value); }

NftRule& NftRule::where_not(NftField field, std::uint32_t value) { return compare(field, NFT_CMP_NEQ, value); }

NftRule& NftRule::where_in(const std::vector<NftField>& fields, const std::string& set) {
  std::uint32_t into = kFirstRegister;
  for (const NftField field : fields) load(field, into++);
  return expression("lookup", [set](NetlinkMessage& message) {
    message.attribute_text(NFTA_LOOKUP_SET, set);
    put_number(message, NFTA_LOOKUP_SREG, kFirstRegister);
  });
}

NftRule& NftRule::drop() {
  return expression("immediate", [](NetlinkMessage& message) {
    put_number(message, NFTA_IMMEDIATE_DREG, NFT_REG_VERDICT);
    nest(nest(message, NFTA_IMMEDIATE_DATA), NFTA_DATA_VERDICT);
    put_number(message, NFTA_VERDICT_CODE, NF_DROP);
    message.end().end();
  });
}

NftRule& NftRule::reset() {
  return expression("reject",
                    [](NetlinkMessage& message) { put_number(message, NFTA_REJECT_TYPE, NFT_REJECT_TCP_RST); });
}

NftRule& NftRule::send_to(Place destination) {
  constant(destination.address, NFT_REG_1).constant(htons(destination.port), NFT_REG_2);
  return expression("nat", [](NetlinkMessage& message) {
    put_number(message, NFTA_NAT_TYPE, NFT_NAT_DNAT);
    put_number(message, NFTA_NAT_FAMILY, NFPROTO_IPV4);
    put_number(message, NFTA_NAT_REG_ADDR_MIN, NFT_REG_1);
    put_number(message, NFTA_NAT_REG_PROTO_MIN, NFT_REG_2);
  });
}

NftRule& NftRule::redirect_to(std::uint16_t port) {
  return constant(htons(port), NFT_REG_1).expression("redir", [](NetlinkMessage& message) {
    put_number(message, NFTA_REDIR_REG_PROTO_MIN, NFT_REG_1);
  });
}

NftRule& NftRule::masquerade() {
  return expression("masq", [](NetlinkMessage&) {});
}

void NftRule::write(NetlinkMessage& message) const {
  for (const auto& [name, attributes] : expressions_) {
    nest(message, NFTA_LIST_ELEM).attribute_text(NFTA_EXPR_NAME, name);
    attributes(nest(message, NFTA_EXPR_DATA));
    message.end().end();
  }
}

NftTable::NftTable(Netlink netlink, NftFamily family, std::string name)
    : netlink_(std::move(netlink)), family_(family), name_(std::move(name)) {
  put_number(queued_.emplace_back(request(NFT_MSG_NEWTABLE, NLM_F_CREATE | NLM_F_EXCL)), NFTA_TABLE_FLAGS,
             NFT_TABLE_F_OWNER);
}

Result<NftTable> NftTable::open(NftFamily family, std::string name) {
  auto netlink = Netlink::open(NETLINK_NETFILTER);
  if (!netlink) return fail(netlink.error().at("nftables"));
  return NftTable(std::move(*netlink), family, std::move(name));
}

NetlinkMessage NftTable::request(std::uint16_t type, std::uint16_t flags) const {
  constexpr std::uint16_t kTableAttribute = NFTA_TABLE_NAME;
  static_assert(kTableAttribute == NFTA_CHAIN_TABLE && kTableAttribute == NFTA_RULE_TABLE &&
                kTableAttribute == NFTA_SET_TABLE && kTableAttribute == NFTA_SET_ELEM_LIST_TABLE);
  NetlinkMessage message(static_cast<std::uint16_t>(NFNL_SUBSYS_NFTABLES << 8U | type), flags);
  const std::uint8_t family = family_ == NftFamily::bridge ? NFPROTO_BRIDGE : NFPROTO_IPV4;
  message.put(nfgenmsg{family, NFNETLINK_V0, 0}).attribute_text(kTableAttribute, name_);
  return message;
}

void NftTable::add_chain(const std::string& name, const std::string& type, NftHook hook, int priority) {
  NetlinkMessage& message = queued_.emplace_back(request(NFT_MSG_NEWCHAIN, NLM_F_CREATE));
  message.attribute_text(NFTA_CHAIN_NAME, name).attribute_text(NFTA_CHAIN_TYPE, type);
  put_number(message, NFTA_CHAIN_POLICY, NF_ACCEPT);
  nest(message, NFTA_CHAIN_HOOK);
  put_number(message, NFTA_HOOK_HOOKNUM, static_cast<std::uint32_t>(hook));
  put_number(message, NFTA_HOOK_PRIORITY, static_cast<std::uint32_t>(priority));
  message.end();
}

void NftTable::add_rule(const std::string& chain, const NftRule& rule) {
  NetlinkMessage& message = queued_.emplace_back(request(NFT_MSG_NEWRULE, NLM_F_CREATE | NLM_F_APPEND));
  rule.write(nest(message.attribute_text(NFTA_RULE_CHAIN, chain), NFTA_RULE_EXPRESSIONS));
  message.end();
}

void NftTable::add_set(const std::string& name, const std::vector<NftField>& fields) {
  constexpr unsigned kBitsPerType = 6;
  std::uint32_t type = 0;
  for (const NftField field : fields) type = type << kBitsPerType | layout_of(field).display_type;
  NetlinkMessage& message = queued_.emplace_back(request(NFT_MSG_NEWSET, NLM_F_CREATE));
  message.attribute_text(NFTA_SET_NAME, name);
  put_number(message, NFTA_SET_ID, ++sets_);
  put_number(message, NFTA_SET_KEY_TYPE, type);
  put_number(message, NFTA_SET_KEY_LEN, static_cast<std::uint32_t>(fields.size() * sizeof(std::uint32_t)));
  nest(message, NFTA_SET_EXPR).attribute_text(NFTA_EXPR_NAME, "counter");
  nest(message, NFTA_EXPR_DATA).end().end();
}

void NftTable::queue_elements(std::uint16_t type, const std::string& set, const std::vector<NftKey>& keys) {
  for (std::size_t first = 0; first < keys.size(); first += kElementsPerMessage) {
    NetlinkMessage& message = queued_.emplace_back(request(type, type == NFT_MSG_NEWSETELEM ? NLM_F_CREATE : 0));
    nest(message.attribute_text(NFTA_SET_ELEM_LIST_SET, set), NFTA_SET_ELEM_LIST_ELEMENTS);
    for (const NftKey& key : std::span(keys).subspan(first, std::min(kElementsPerMessage, keys.size() - first))) {
      put_data(nest(message, NFTA_LIST_ELEM), NFTA_SET_ELEM_KEY, key.data(), key.size() * sizeof(std::uint32_t));
      message.end();
    }
    message.end();
  }
}

void NftTable::add_elements(const std::string& set, const std::vector<NftKey>& keys) {
  queue_elements(NFT_MSG_NEWSETELEM, set, keys);
}

void NftTable::delete_elements(const std::string& set, const std::vector<NftKey>& keys) {
  queue_elements(NFT_MSG_DELSETELEM, set, keys);
}

Status NftTable::commit(const std::string& doing) {
  if (queued_.empty()) return {};
  std::vector<NetlinkMessage> batch = std::exchange(queued_, {});
  batch.back().add_flags(NLM_F_ACK);
  batch.insert(batch.begin(), batch_marker(NFNL_MSG_BATCH_BEGIN));
  batch.push_back(batch_marker(NFNL_MSG_BATCH_END));
  return netlink_.request_all(batch, "nftables cannot " + doing);
}

Result<std::map<NftKey, std::uint64_t>> NftTable::packet_counts(const std::string& set) {
  ORDEAL_CHECK(queued_.empty(), "the table {} is read while it has uncommitted changes", name_);
  NetlinkMessage message = request(NFT_MSG_GETSETELEM, NLM_F_DUMP);
  message.attribute_text(NFTA_SET_ELEM_LIST_SET, set);
  std::map<NftKey, std::uint64_t> counts;
  bool understood = true;
  const auto read_elements = [&](const nlmsghdr& header) {
    const AttributeBytes response(reinterpret_cast<const std::uint8_t*>(&header), header.nlmsg_len);
    const AttributeBytes attributes =
        response.subspan(std::min<std::size_t>(NLMSG_SPACE(sizeof(nfgenmsg)), response.size()));
    for (const auto element :
         attributes_of_type(attribute_at(attributes, {NFTA_SET_ELEM_LIST_ELEMENTS}), NFTA_LIST_ELEM)) {
      const AttributeBytes key_bytes = attribute_at(element, {NFTA_SET_ELEM_KEY, NFTA_DATA_VALUE});
      const AttributeBytes count_bytes =
          attribute_at(element, {NFTA_SET_ELEM_EXPR, NFTA_EXPR_DATA, NFTA_COUNTER_PACKETS});
      NftKey key(key_bytes.size() / sizeof(std::uint32_t));
      std::uint64_t count = 0;
      understood = understood && !key.empty() && count_bytes.size() == sizeof count;
      if (!understood) return;
      std::memcpy(key.data(), key_bytes.data(), key.size() * sizeof(std::uint32_t));
      std::memcpy(&count, count_bytes.data(), sizeof count);
      counts[key] = be64toh(count);
    }
  };
  ORDEAL_TRY(netlink_.dump(message, read_elements, "nftables cannot list the set " + set));
  if (!understood) return fail(Errc::unsupported, "nftables lists an element without a counter in the set " + set);
  return counts;
}

}  // namespace ordeal::nemesis
