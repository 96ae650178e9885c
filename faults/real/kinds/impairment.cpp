// The faults of the link engine. Probe datagrams pass through the same rule as the traffic, and must show its effect.
#include <fmt/format.h>

#include <algorithm>

#include "faults/real/evidence.h"
#include "faults/real/injector.h"
#include "faults/real/kinds/kinds.h"
#include "faults/real/kinds/link_fault.h"
#include "faults/real/links/link_probe.h"

namespace ordeal::nemesis {
namespace {

class LinkImpairment final : public LinkFault {
 public:
  using LinkFault::LinkFault;

  void heal() override {
    const auto packets = world().equipment.links->repair(rule_);
    if (!packets) return healed(false, packets.error().text);
    const auto intact = [](const ProbeSample& sample) {
      return sample.arrived.size() == sample.sent && sample.changed == 0;
    };
    probe_until(intact, [this, count = *packets](const Result<std::size_t>& links) {
      healed(described(links, [&](std::size_t probed) {
        return fmt::format("{} packets affected; probes arrive intact on {} links", count, probed);
      }));
    });
  }

 private:
  using Expected = std::function<bool(const ProbeSample&)>;
  using Done = std::function<void(const Result<std::size_t>& links)>;
  static constexpr std::size_t kRound = 16;

  void begin_on_links() override {
    if (std::ranges::all_of(resolution.cuts, [this](const plan::Cut& link) { return is_blocked(link); })) {
      return missed("other faults already block all of its links", true);
    }
    invoke();
    const auto rule = world().equipment.links->impair(step, resolution.cuts);
    if (!rule) return failed(rule.error().text);
    rule_ = *rule;
    probe_until([this](const ProbeSample& sample) { return shows_effect(sample); },
                [this](const Result<std::size_t>& links) {
                  if (links) return begun(describe_probes(*links), invoked);
                  const auto undone = world().equipment.links->repair(rule_);
                  failed(links.error().text + (undone ? "" : "; the rollback failed too: " + undone.error().text));
                });
  }

  [[nodiscard]] bool is_blocked(const plan::Cut& link) const {
    return world().firewall().cuts().contains({host(link.from).port, host(link.to).port, 0});
  }

  [[nodiscard]] bool shows_effect(const ProbeSample& sample) const {
    const plan::Params& params = step.params;
    const auto at_least = [&](Duration least) {
      return !sample.latencies.empty() && std::ranges::min(sample.latencies) >= least;
    };
    switch (step.verb) {
      case plan::Verb::net_delay:
        return at_least(params.by) && std::ranges::max(sample.latencies) >= params.by + params.jitter / 2;
      case plan::Verb::net_rate:
        return at_least({}) && sample.latencies.back() >= transmission_time(sample.arrived.size()) / 2;
      case plan::Verb::net_clog:
        return sample.arrived.empty();
      case plan::Verb::net_duplicate:
        return sample.duplicated > 0;
      case plan::Verb::net_reorder:
        return sample.reordered > 0;
      default:
        return params.valid_checksum ? sample.changed > 0 : sample.arrived.size() < sample.sent;
    }
  }

  [[nodiscard]] Duration transmission_time(std::size_t datagrams) const {
    const std::uint64_t rate = step.params.bytes_per_s;
    return rate == 0 ? Duration() : Duration(1'000'000'000 * datagrams * LinkProbe::kDatagramBytes / rate);
  }

  // A rate-limited link may have a backlog of one second.
  [[nodiscard]] Duration longest_delay() const {
    if (state == State::healing) return {};
    if (step.verb == plan::Verb::net_rate) return 1s + transmission_time(2);
    return step.verb == plan::Verb::net_reorder ? plan::reorder_delay(step.params)
                                                : step.params.by + step.params.jitter;
  }

  // Probes each link that no partition blocks until a round is as expected. A rare effect is then missed with a
  // probability below 1e-10.
  void probe_until(const Expected& expected, const Done& done) {
    for (const plan::Cut& link : resolution.cuts) {
      auto probe = LinkProbe::open(host(link.from), host(link.to));
      if (!probe) return done(fail(probe.error()));
      probes_.insert_or_assign(link, std::move(*probe));
    }
    latencies_.clear();
    links_probed_ = 0;
    const std::uint64_t per_million = step.params.per_million > 0 ? step.params.per_million : plan::kMillion;
    probe_round(expected, done, 20 + 25 * plan::kMillion / per_million / kRound);
  }

  void probe_round(const Expected& expected, const Done& done, std::uint64_t rounds_left) {
    std::erase_if(probes_, [this](const auto& entry) { return is_blocked(entry.first); });
    if (probes_.empty()) return done(links_probed_);
    if (rounds_left == 0) {
      const plan::Cut& link = probes_.begin()->first;
      return done(fail(Errc::io, fmt::format("the probes from {} to {} do not show the change", link.from, link.to)));
    }
    for (auto& [link, probe] : probes_) probe.send_round(rule_, transmission_time(kRound) > 100ms ? 2 : kRound);
    const auto complete = [this] {
      return std::ranges::all_of(probes_, [](auto& entry) {
        const ProbeSample& sample = entry.second.sample();
        return sample.link_works && sample.arrived.size() == sample.sent;
      });
    };
    when(complete, longest_delay() + slack_, [=, this](bool) {
      for (auto entry = probes_.begin(); entry != probes_.end();) {
        const ProbeSample& sample = entry->second.sample();
        if (!sample.link_works) slack_ = std::min<Duration>(2 * slack_, 300ms);
        const bool verified = sample.link_works && expected(sample);
        if (verified) latencies_.insert(latencies_.end(), sample.latencies.begin(), sample.latencies.end());
        links_probed_ += verified ? 1 : 0;
        entry = verified ? probes_.erase(entry) : std::next(entry);
      }
      after({}, [=, this] { probe_round(expected, done, rounds_left - 1); });
    });
  }

  std::string describe_probes(std::size_t links) {
    std::string text = fmt::format("{} on {} directed links", plan::kind_of(step.verb).verification, links);
    std::ranges::sort(latencies_);
    if (!latencies_.empty()) add(text, fmt::format("median latency {:.2f} ms", ms(latencies_[latencies_.size() / 2])));
    return text;
  }

  std::uint32_t rule_ = 0;
  // How long the link engine may take to forward a round. It grows if the machine is too busy for that.
  Duration slack_ = 30ms;
  std::map<plan::Cut, LinkProbe> probes_;  // of the links that are not yet verified
  std::vector<Duration> latencies_;
  std::size_t links_probed_ = 0;
};

}  // namespace

std::unique_ptr<Fault> make_impairment(Injector& injector) { return std::make_unique<LinkImpairment>(injector); }

}  // namespace ordeal::nemesis
