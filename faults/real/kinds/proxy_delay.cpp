// net.delay without network namespaces: the proxy holds bytes back, and a probe on each link must show that.
#include <fmt/format.h>

#include <algorithm>

#include "faults/real/clock.h"
#include "faults/real/evidence.h"
#include "faults/real/injector.h"
#include "faults/real/kinds/kinds.h"
#include "faults/real/kinds/link_fault.h"
#include "faults/real/loopback/links.h"

namespace ordeal::nemesis {
namespace {

class ProxyDelay final : public LinkFault {
 public:
  using LinkFault::LinkFault;

  void heal() override {
    const auto segments = world().loopback()->end_delay(step.id);
    if (!segments) return healed(false, segments.error().text);
    probe([this, count = *segments](const Result<Duration>& earliest) {
      healed(described(earliest, [&](Duration) {
        return fmt::format("{} segments were delayed; probes arrive on {} links", count, links_);
      }));
    });
  }

 private:
  static constexpr Duration kProbeTimeout = 60s;  // other delays may apply too

  void begin_on_links() override {
    if (open_links().empty()) return missed("other faults already block all of its links", true);
    invoke();
    const Status set = world().loopback()->delay(step.id, cuts_of(resolution), step.params.by, step.params.jitter);
    if (!set) return failed(set.error().text);
    probe([this](const Result<Duration>& earliest) {
      const bool is_superseded = earliest && first_arrival_ == kForever;
      if (earliest && !is_superseded && *earliest >= step.params.by) {
        return begun(fmt::format("probes are delayed on {} directed links", links_), invoked);
      }
      const auto undone = world().loopback()->end_delay(step.id);
      if (undone && is_superseded) return missed("other faults blocked all of its links before a probe arrived", true);
      failed((earliest ? fmt::format("a probe arrived after {:.2f} ms", ms(*earliest)) : earliest.error().text) +
             (undone ? "" : "; the rollback failed too: " + undone.error().text));
    });
  }

  [[nodiscard]] bool is_blocked(const PortCut& link) const { return covers(world().firewall().cuts(), link); }

  [[nodiscard]] std::vector<PortCut> open_links() const {
    std::vector<PortCut> links;
    for (const PortCut& link : cuts_of(resolution)) {
      if (!is_blocked(link)) links.push_back(link);
    }
    return links;
  }

  // Reports how long the first probe took, once all have arrived or been blocked.
  void probe(const std::function<void(const Result<Duration>&)>& done) {
    const Instant sent = now();
    auto opened = world().loopback()->probe(open_links(), true);
    if (!opened) return done(fail(opened.error()));
    probes_ = std::move(*opened);
    first_arrival_ = kForever;
    const auto is_over = [this] {
      if (std::ranges::any_of(probes_, [](const ProxyProbe& one) { return one.has_arrived(); }))
        first_arrival_ = std::min(first_arrival_, now());
      return std::ranges::all_of(probes_,
                                 [this](const ProxyProbe& one) { return one.has_arrived() || is_blocked(one.link); });
    };
    when(is_over, step.params.by + step.params.jitter + kProbeTimeout, [this, sent, done](bool have_arrived) {
      links_ = std::exchange(probes_, {}).size();
      if (!have_arrived) return done(fail(Errc::timed_out, "a probe did not arrive"));
      done(first_arrival_ - sent);
    });
  }

  std::vector<ProxyProbe> probes_;
  std::size_t links_ = 0;  // that the last probes were sent on
  Instant first_arrival_;
};

}  // namespace

std::unique_ptr<Fault> make_proxy_delay(Injector& injector) { return std::make_unique<ProxyDelay>(injector); }

}  // namespace ordeal::nemesis
