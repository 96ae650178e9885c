#include "testbroker/proxy.h"

#include <arpa/inet.h>

#include "broker/real/readable.h"
#include "faults/real/messages/carrier.h"
#include "testbroker/addresses.h"

namespace ordeal::testbroker {

nemesis::Companion start_proxy() {
  auto process = nemesis::Companion::start("ordeal-messages", {}, [](int control) {
    nemesis::raise_file_limit();
    std::map<std::uint32_t, std::string> hosts;
    for (NodeId node = 1; node <= kNodesMax; ++node)
      hosts.emplace(::inet_addr(source_address(node).c_str()), std::to_string(node));
    nemesis::carry_messages(control, {}, std::move(hosts));
  });
  if (!process) throw Failure(Blame::cluster, process.error().text);
  return std::move(*process);
}

Proxy::Proxy(real::RealScheduler& scheduler, nemesis::Companion process, TopicNames topic_names)
    : scheduler_(scheduler), process_(std::move(process)), topic_names_(std::move(topic_names)), changed_(scheduler) {
  scheduler.spawn(read_events(), "proxy");
}

env::Task<json> Proxy::call(json command, int descriptor) {
  const int number = ++last_call_;
  command["call"] = number;
  const Status sent = process_.send(command, descriptor < 0 ? std::vector<int>() : std::vector{descriptor});
  while (sent && !has_exited_ && !results_.contains(number)) co_await changed_.wait();
  if (!results_.contains(number)) throw Failure(Blame::cluster, "the message proxy has exited");
  json result = std::move(results_.extract(number).mapped());
  if (result.contains("error")) throw Failure(result.at("status"), result["error"], result.at("hint"));
  co_return result;
}

env::Task<> Proxy::read_events() {
  while (!has_exited_) {
    co_await real::until_readable(&scheduler_, process_.control().get());
    Result<json> event = process_.receive();
    has_exited_ = !event;
    if (event && event->at("event") == "reply") results_[event->at("call")] = std::move(event->at("result"));
    if (event && event->at("event") == "question") scheduler_.spawn(answer_question(), "proxy.question");
    changed_.notify_all();
  }
}

env::Task<> Proxy::answer_question() {
  json answer;
  answer["answer"]["names"] = co_await topic_names_();
  has_exited_ = has_exited_ || !process_.send(answer);
}

}  // namespace ordeal::testbroker
