// Tests the settings of resources other than topics, and the unregistration of brokers.
#include <doctest/doctest.h>

#include "broker/base/config.h"

#include "broker/meta/controller_fixture.h"

namespace ordeal::meta {
namespace {

using Nodes = std::vector<NodeId>;

AlterTopicConfigsRequest::Topic& wanted(ControllerRequest& request, std::int32_t type, const std::string& name) {
  auto* resource = request.mutable_alter_topic_configs()->add_topics();
  resource->set_type(type);
  resource->set_name(name);
  return *resource;
}

void set(AlterTopicConfigsRequest::Topic& resource, const std::string& name, const std::string& value) {
  auto* config = resource.add_configs();
  config->set_name(name);
  config->set_value(value);
}

}  // namespace

TEST_CASE("broker settings are persisted, changed individually, or replaced") {
  Fixture fixture;
  ControllerRequest first;
  auto& broker = wanted(first, kBrokerResource, "1");
  set(broker, "log.retention.ms", "5");
  set(broker, "log.roll.ms", "6");
  set(wanted(first, kGroupResource, "1"), "consumer.session.timeout.ms", "50000");
  CHECK(fixture.call(first).alter_topic_configs().topics_size() == 2);
  CHECK(fixture.image().configs_of({kBrokerResource, "1"}).size() == 2);
  CHECK(*fixture.image().changed_broker_config(1, "log.roll.ms") == "6");
  CHECK(fixture.image().changed_broker_config(2, "log.roll.ms") == nullptr);

  ControllerRequest list;
  auto* change = wanted(list, kBrokerResource, "1").add_list_changes();
  change->set_name("log.cleanup.policy");
  change->set_value("compact");
  change->set_otherwise("delete");
  (void)fixture.call(list);
  CHECK(*fixture.image().changed_broker_config(1, "log.cleanup.policy") == "delete,compact");

  ControllerRequest replace;
  auto& all = wanted(replace, kBrokerResource, "1");
  all.set_replace(true);
  set(all, "log.roll.ms", "7");
  (void)fixture.call(replace);
  CHECK(fixture.image().configs_of({kBrokerResource, "1"}) == ConfigMap{{"log.roll.ms", "7"}});
  all.clear_configs();
  (void)fixture.call(replace);
  CHECK(fixture.image().resource_configs().size() == 1);  // the group's
}

TEST_CASE("all settings of a topic are replaced in one request") {
  Fixture fixture;
  fixture.add_brokers(1);
  REQUIRE(fixture.create("t", 1, 1, {{"retention.ms", " 7"}, {"preallocate", "TRUE"}}).error_code() == 0);
  CHECK(fixture.image().topic("t")->configs == ConfigMap{{"preallocate", "true"}, {"retention.ms", "7"}});
  ControllerRequest request;
  auto& topic = wanted(request, 0, "t");
  topic.set_replace(true);
  set(topic, "segment.ms", "9");
  CHECK(fixture.call(request).alter_topic_configs().topics(0).error_code() == 0);
  CHECK(fixture.image().topic("t")->configs == ConfigMap{{"segment.ms", "9"}});
  set(topic, "min.compaction.lag.ms", "9");
  set(topic, "max.compaction.lag.ms", "1");
  CHECK(fixture.call(request).alter_topic_configs().topics(0).error_code() == error_code::kInvalidConfig);
}

TEST_CASE("a changed cluster-wide default applies to topics without an override") {
  Fixture fixture;
  fixture.add_brokers(3);
  REQUIRE(fixture.create("t", 1, 3).error_code() == 0);
  REQUIRE(fixture.create("own", 1, 3, {{"min.insync.replicas", "1"}}).error_code() == 0);
  ControllerRequest request;
  set(wanted(request, kBrokerResource, ""), "min.insync.replicas", "3");
  (void)fixture.call(request);
  fixture.pass(3s, {1, 2});  // broker 3 leaves the ISR
  CHECK(fixture.part("t").isr == Nodes{1, 2});
  CHECK(fixture.part("t").elr == Nodes{3});
  CHECK(fixture.part("own").elr.empty());
  request.mutable_alter_topic_configs()->mutable_topics(0)->mutable_configs(0)->set_value("2");
  (void)fixture.call(request);
  CHECK(fixture.part("t").elr.empty());
}

TEST_CASE("a broker is unregistered, and other brokers take over its leadership") {
  Fixture fixture;
  fixture.add_brokers(2);
  REQUIRE(fixture.create_on("t", {{2, 1}}).error_code() == 0);
  ControllerRequest request;
  request.mutable_unregister_broker()->set_broker_id(2);
  CHECK(fixture.call(request).unregister_broker().error_code() == 0);
  CHECK(fixture.image().broker(2) == nullptr);
  CHECK(fixture.part("t").leader == 1);
  CHECK(fixture.call(request).unregister_broker().error_code() == error_code::kBrokerIdNotRegistered);
  fixture.pass(5s, {1});
  CHECK(fixture.restart(2) > 0);  // unless it comes back
}

}  // namespace ordeal::meta
