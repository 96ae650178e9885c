#include "faults/requests/interceptor.h"

#include <algorithm>

#include "broker/base/check.h"
#include "broker/wire/api.h"
#include "faults/requests/failure.h"

namespace ordeal::requests {
namespace {

constexpr std::int64_t kRequestsMax = 100;  // that a fault reports
constexpr std::size_t kUnmatchedMax = 100;
constexpr std::uint64_t kAboutTopics = 0;  // no fault has this id

// A request without effect. Its response marks the place of a refusal among the connection's other responses.
Bytes placeholder_for(const Request& request) {
  return Request{api_named("ApiVersions"), 0, request.correlation, "", Values::object()}.encode();
}

}  // namespace

void Interceptor::execute(nlohmann::json command, Reply reply, Instant now) {
  const auto run = [this, command = std::move(command), reply = std::move(reply)] {
    nlohmann::json result;
    try {
      result = command.contains("add") ? add(command) : report(command.at("report"), command.value("end", false));
    } catch (const Failure& failure) {
      result = failure.to_json();
    }
    update_watches();  // the fault is in effect when the controller gets the reply
    reply(std::move(result));
  };
  enqueue(run, now);
}

void Interceptor::take(Message message, Instant now) {
  enqueue([this, held = std::move(message)]() mutable { held.is_response ? on_response(held) : on_request(held); },
          now);
}

void Interceptor::closed(std::uint64_t connection, Instant now) {
  const auto is_closed = [connection](const auto& entry) { return entry.first.first == connection; };
  enqueue([this, is_closed] { std::erase_if(exchanges_, is_closed); }, now);
}

void Interceptor::answer(const nlohmann::json& answer, Instant now) {
  ORDEAL_CHECK(question_.has_value(), "no question is open");
  topic_names_.merge(answer.value("names", TopicNames()));
  answers_[std::exchange(question_, std::nullopt).value_or(kAboutTopics)] = answer;
  now_ = now;
  run_tasks();
}

void Interceptor::enqueue(std::function<void()> task, Instant now) {
  tasks_.push_back(std::move(task));
  now_ = now;
  run_tasks();
}

void Interceptor::run_tasks() {
  while (!tasks_.empty() && !question_) {
    tasks_.front()();
    if (question_) return;
    tasks_.pop_front();
    answers_.clear();
    update_watches();
  }
}

void Interceptor::advance(Instant now) {
  for (auto& [id, fault] : faults_) {
    while (!fault.held.empty() && fault.held.front().until <= now) {
      release(fault, std::move(fault.held.front().message));
      fault.held.erase(fault.held.begin());
    }
  }
}

Instant Interceptor::next() const {
  Instant earliest = kForever;
  for (const auto& [id, fault] : faults_) {
    if (!fault.held.empty()) earliest = std::min(earliest, fault.held.front().until);
  }
  return earliest;
}

nlohmann::json Interceptor::add(const nlohmann::json& command) {
  Fault fault{.rule = Rule::parse(command.at("add"), command.at("arguments")),
              .hosts = command.value("hosts", std::set<std::string>{kUnknownHost}),
              .asks = command.value("asks", std::int64_t{0})};
  const Rule& rule = faults_.emplace(++last_id_, std::move(fault)).first->second.rule;
  return {{"id", last_id_}, {"description", rule.description}, {"warning", rule.warning}};
}

nlohmann::json Interceptor::report(FaultId id, bool ends) {
  const auto found = faults_.find(id);
  if (found == faults_.end()) throw usage("the fault has ended");
  Fault& fault = found->second;
  nlohmann::json state{{"fired", fault.fired},
                       {"first_fired_ns", fault.first_fired.time_since_epoch().count()},
                       {"unmatched", fault.unmatched}};
  state["requests"] = printable(std::exchange(fault.requests, Values::array()));
  if (ends) {
    for (Held& held : fault.held) release(fault, std::move(held.message));
    faults_.erase(found);
  }
  return state;
}

bool Interceptor::is_active(FaultId id) const {
  const auto found = faults_.find(id);
  return found != faults_.end() && found->second.fired != found->second.rule.times;
}

// The messages of other hosts and APIs pass the proxy without being decoded.
void Interceptor::update_watches() {
  std::erase_if(exchanges_, [this](const auto& entry) {
    return !entry.second.refusal &&
           std::ranges::none_of(entry.second.faults, [this](FaultId id) { return is_active(id); });
  });
  std::set<std::pair<std::string, std::string>> needed;
  for (const auto& [id, fault] : faults_) {
    if (!is_active(id)) continue;
    for (const std::string& host : fault.hosts) needed.emplace(host, fault.rule.api);
  }
  for (const auto& [key, exchange] : exchanges_) needed.emplace(exchange.host, exchange.request.api->name);
  for (const auto& watch : needed) {
    if (watched_.erase(watch) == 0) effects_.watch(watch.first, watch.second, true);
  }
  for (const auto& [host, api] : std::exchange(watched_, std::move(needed))) effects_.watch(host, api, false);
}

void Interceptor::on_request(Message& message) {
  Result<Request> decoded = Request::decode(message.frame);
  if (!decoded) return effects_.forward(std::move(message));  // the broker will report that
  const std::pair key(message.connection, decoded->correlation);
  Exchange& exchange = exchanges_[key] = {message.host, std::move(*decoded)};
  const Request& request = exchange.request;
  for (const auto& [id, fault] : faults_) {
    if (fault.rule.api == request.api->name && fault.hosts.contains(message.host)) exchange.faults.push_back(id);
  }
  const std::optional<FaultId> acting = fire(exchange, {}, false);
  if (question_) return;
  const bool fails = acting && faults_.at(*acting).rule.action == Action::fail;
  if (!request.has_response()) {
    exchanges_.erase(key);
    if (fails) return effects_.reset(message.connection);  // which is how a broker reports an error with acks=0
  } else if (fails) {
    exchange.refusal = std::make_unique<Refusal>(request, faults_.at(*acting).rule.error, selection_of(*acting));
    const std::optional<Values> rest = exchange.refusal->remainder();
    message.frame = rest ? Request{request.api, request.version, request.correlation, request.client, *rest}.encode()
                         : placeholder_for(request);
  }
  forward(acting, std::move(message));
}

void Interceptor::on_response(Message& message) {
  const Result<std::int32_t> correlation =
      wire::peek_correlation_id(ByteView(message.frame).subspan(sizeof(std::int32_t)));
  const auto found = correlation ? exchanges_.find({message.connection, *correlation}) : exchanges_.end();
  if (found == exchanges_.end()) return effects_.forward(std::move(message));
  const Exchange& exchange = found->second;
  const Request& request = exchange.request;
  const bool is_placeholder = exchange.refusal && !exchange.refusal->remainder();
  Result<Values> response = is_placeholder ? Result<Values>(Values::object()) : request.decode_response(message.frame);
  std::optional<FaultId> acting;
  if (response && exchange.refusal) {
    message.frame = request.encode_response(exchange.refusal->added_to(std::move(*response)));
  } else if (response) {  // otherwise the client will report that it is malformed
    acting = fire(exchange, *response, true);
    if (question_) return;
    if (acting && faults_.at(*acting).rule.action == Action::fail) {
      const Refusal refusal(request, faults_.at(*acting).rule.error, selection_of(*acting));
      message.frame = request.encode_response(refusal.in_place_of(std::move(*response)));
    }
  }
  exchanges_.erase(found);
  forward(acting, std::move(message));
}

// Returns the fault that acts. No fault fires if a question has to be asked first.
std::optional<Interceptor::FaultId> Interceptor::fire(const Exchange& exchange, const Values& response,
                                                      bool is_after_broker) {
  const Request& request = exchange.request;
  std::optional<FaultId> acting;
  std::vector<FaultId> firing;
  std::vector<FaultId> due;
  for (const FaultId id : exchange.faults) {
    if (is_active(id) && faults_.at(id).rule.acts_on_response() == is_after_broker) due.push_back(id);
  }
  const std::size_t before_broker = due.size();
  for (const FaultId id : exchange.faults) {  // without a response, a request that is forwarded counts as a success
    if (request.has_response() || !is_active(id)) continue;
    if (const Rule& rule = faults_.at(id).rule; rule.action == Action::expect && rule.applied) due.push_back(id);
  }
  for (std::size_t at = 0; at < due.size(); ++at) {
    if (at >= before_broker && acting && faults_.at(*acting).rule.action == Action::fail) break;
    const FaultId id = due[at];
    Fault& fault = faults_.at(id);
    const bool expects = fault.rule.action == Action::expect;
    if (acting && !expects) continue;
    if (!knows_topics(fault.rule, request, response)) return std::nullopt;
    std::string mismatch = fault.rule.mismatch(request, response, topic_names_);
    if (mismatch.empty() && fault.asks != 0) {
      if (!answers_.contains(id)) {
        ask(id, {{"fault", fault.asks}, {"request", printable(request.body)}, {"response", printable(response)}});
        return std::nullopt;
      }
      mismatch = answers_[id].value("mismatch", "");
    }
    if (mismatch.empty()) firing.push_back(id);
    if (mismatch.empty() && !expects) acting = id;
    if (!mismatch.empty() && fault.unmatched.size() < kUnmatchedMax) fault.unmatched.insert(mismatch);
  }
  for (const FaultId id : firing) {
    Fault& fault = faults_.at(id);
    if (++fault.fired == 1) fault.first_fired = now_;
    if (fault.fired <= kRequestsMax) fault.requests.push_back(request.body);
  }
  return acting;
}

// Asks at most once per message, because a client can send the id of a topic that does not exist.
bool Interceptor::knows_topics(const Rule& rule, const Request& request, const Values& response) {
  if (rule.topic.empty() || answers_.contains(kAboutTopics)) return true;
  for (const auto& [topic, partitions] : rule.subjects(request, response).topics) {
    if (Uuid id; Uuid::parse(topic, id) && !topic_names_.contains(topic)) {
      ask(kAboutTopics, {{"topic_id", topic}});
      return false;
    }
  }
  return true;
}

void Interceptor::ask(FaultId about, const nlohmann::json& question) {
  question_ = about;
  effects_.ask(question);
}

// The controller's answer may have narrowed the fault to some partitions. The result can outlive the fault.
Selection Interceptor::selection_of(FaultId id) const {
  const auto answer = answers_.find(id);
  const Values listed = answer == answers_.end() ? Values() : member(answer->second, "partitions");
  return [rule = faults_.at(id).rule, names = topic_names_, listed](const std::string& topic,
                                                                    std::optional<std::int64_t> partition) {
    const Values place = Values::array({topic, partition.value_or(-1)});
    return rule.selects(topic, partition, names) && (listed.is_null() || std::ranges::count(listed, place) > 0);
  };
}

void Interceptor::forward(std::optional<FaultId> acting, Message message) {
  if (!acting) return effects_.forward(std::move(message));
  Fault& fault = faults_.at(*acting);
  if (fault.rule.action == Action::fail || fault.rule.action == Action::lose_response)
    return release(fault, std::move(message));
  fault.held.push_back({std::move(message), fault.rule.action == Action::delay ? now_ + fault.rule.delay : kForever});
}

void Interceptor::release(const Fault& fault, Message message) const {
  if (fault.rule.action == Action::drop || fault.rule.action == Action::lose_response)
    return effects_.reset(message.connection);
  effects_.forward(std::move(message));
}

}  // namespace ordeal::requests
