// net.refuse: a rule in the node's namespace answers each SYN with a reset. Established connections go on.
#include <fmt/format.h>
#include <poll.h>

#include "faults/real/injector.h"
#include "faults/real/kinds/kinds.h"
#include "faults/real/netns.h"

namespace ordeal::nemesis {
namespace {

class Refusal final : public Fault {
 public:
  using Fault::Fault;

  void begin() override {
    for (const std::string& id : resolution.targets) {
      const Host* const host = world().network().find(id);
      if (host == nullptr) return missed("there is no host " + id);
      for (const std::uint16_t port : ports()) {
        if (try_to_connect(*host, port) == 0) open_.emplace_back(host, port);
      }
    }
    if (open_.empty()) return missed("no such listener accepts connections");
    invoke();
    Status refusing;
    for (const auto& [host, port] : open_) {
      if (refusing) refusing = refuse(*host, port);
    }
    if (refusing)
      return begun(fmt::format("{} listeners accepted a connection before, and refuse one now", open_.size()));
    tables_.clear();
    failed(refusing.error().text);
  }

  void heal() override {
    tables_.clear();
    const auto refuses = [this](const auto& listener) {
      return must_listen(listener.first->id) && try_to_connect(*listener.first, listener.second) == ECONNREFUSED;
    };
    when([this, refuses] { return other_is_active_on_targets() || std::ranges::none_of(open_, refuses); }, kHealTimeout,
         [this](bool over) {
           healed(over, over ? "no listener refuses connections because of this fault"
                             : "a listener still refuses connections");
         });
  }

 private:
  // A process that another fault has stopped or harmed may have closed its listeners.
  [[nodiscard]] bool must_listen(const std::string& host) const {
    const Managed* const managed = world().find(host);
    return managed != nullptr && managed->running() && managed->serving && !managed->expecting_exit &&
           !managed->harmed && managed->harmful_faults == 0;
  }

  [[nodiscard]] std::vector<std::uint16_t> ports() const {
    using enum plan::ListenerClass;
    std::vector<std::uint16_t> found;
    for (const auto listener :
         step.params.listeners.empty() ? std::vector{client, replication, control} : step.params.listeners) {
      found.push_back(plan::listener_port(listener));
    }
    return found;
  }

  // Returns 0 or an errno.
  [[nodiscard]] int try_to_connect(const Host& to, std::uint16_t port) const {
    const InNetns inside(world().network().find(kHarness)->netns.get());
    const Fd socket = begin_connect(Place{to.address, port});
    if (!socket) return errno;
    pollfd connecting{socket.get(), POLLOUT, 0};
    return ::poll(&connecting, 1, kConnectTimeoutMs) == 1 ? connect_error(socket) : ETIMEDOUT;
  }

  Status refuse(const Host& host, std::uint16_t port) {
    static int tables = 0;
    const InNetns inside(host.netns.get());
    auto table = NftTable::open(NftFamily::ipv4, fmt::format("ordeal_refuse_{}", ++tables));
    if (!table) return fail(table.error());
    table->add_chain("arriving", "filter", NftHook::prerouting, kBeforeRedirection);
    table->add_rule("arriving", NftRule()
                                    .where(NftField::protocol, IPPROTO_TCP)
                                    .where(NftField::destination_port, htons(port))
                                    .where(NftField::tcp_flags, TH_SYN)
                                    .reset());
    ORDEAL_TRY(table->commit("refuse connections in " + host.id));
    tables_.push_back(std::move(*table));
    if (try_to_connect(host, port) == ECONNREFUSED) return {};
    return fail(Errc::io, fmt::format("{} does not refuse connections to port {}", host.id, port));
  }

  static constexpr Duration kHealTimeout = 2s;
  static constexpr int kConnectTimeoutMs = 200;
  static constexpr int kBeforeRedirection = -250;  // and after the rules of network partitions

  std::vector<std::pair<const Host*, std::uint16_t>> open_;
  std::vector<NftTable> tables_;
};

}  // namespace

std::unique_ptr<Fault> make_refusal(Injector& injector) { return std::make_unique<Refusal>(injector); }

}  // namespace ordeal::nemesis
