// Offsets: who may commit, transactions that stage them, what is read meanwhile, and what goes by itself.
#include "broker/coord/group/group_world_test.h"

using namespace ordeal;
using namespace ordeal::coord::group;
using wire::ErrorCode;

TEST_CASE("a commit is read back with its epoch and metadata; what was never committed has none") {
  GroupWorld world;
  CHECK(world.commit(7) == ErrorCode::none);
  const auto fetched = world.fetch();
  CHECK(fetched.committed_offset == 7);
  CHECK(fetched.committed_leader_epoch == 5);
  CHECK(fetched.metadata == "m");
  CHECK(world.fetch(false, "u").committed_offset == kNoOffset);
  CHECK(world.fetch(false, "u").error_code == ErrorCode::none);
  wire::OffsetFetchRequest::OffsetFetchRequestGroup all;
  all.group_id = "g";
  world.commit(8, -1, "", "u", 3);
  const auto listed = world.shard.fetch(all, false);
  REQUIRE(listed.topics.size() == 2);
  CHECK(listed.topics[1].name == "u");
  CHECK(listed.topics[1].partitions.at(0).partition_index == 3);
}

TEST_CASE("in a group with members only they commit, and only in their generation") {
  GroupWorld world;
  const auto ids = world.stable(2);
  CHECK(world.commit(7, 1, ids[0]) == ErrorCode::none);
  CHECK(world.commit(8) == ErrorCode::unknown_member_id);
  CHECK(world.commit(8, 1, "who") == ErrorCode::unknown_member_id);
  CHECK(world.commit(8, 0, ids[0]) == ErrorCode::illegal_generation);
  CHECK(world.commit(8, 3, "", "t", 0, "other") == ErrorCode::group_id_not_found);
  CHECK(world.commit(8, 3, "", "t", 0, "other", 8) == ErrorCode::illegal_generation);  // has no word for it
  world.join({.member_id = ids[0]});
  CHECK(world.commit(9, 1, ids[1]) == ErrorCode::none);  // what it did until it comes to the round
  world.join({.member_id = ids[1]});
  CHECK(world.commit(10, 1, ids[1]) == ErrorCode::illegal_generation);  // a zombie of the round before
  CHECK(world.committed() == 9);
}

TEST_CASE("metadata that is too long is refused by itself") {
  GroupWorld world;
  wire::OffsetCommitRequest request;
  request.group_id = "g";
  request.topics.push_back({"t", {}, {{0, 1, -1, std::string(17, 'x')}, {1, 2, -1, std::string(16, 'x')}}});
  world.perform(world.shard.commit(request, 99, world.now, 9));
  const auto& answer = world.reply<wire::OffsetCommitResponse>(99);
  CHECK(answer.topics.at(0).partitions.at(0).error_code == ErrorCode::offset_metadata_too_large);
  CHECK(answer.topics.at(0).partitions.at(1).error_code == ErrorCode::none);
  CHECK(world.committed("t", 0) == kNoOffset);
  CHECK(world.committed("t", 1) == 2);
}

TEST_CASE("offsets of a transaction count from its marker on; who needs certainty waits for it") {
  GroupWorld world;
  world.commit(5);
  CHECK(world.stage(1, 8) == ErrorCode::none);
  CHECK(world.committed() == 5);
  CHECK(world.fetch(true).error_code == ErrorCode::unstable_offset_commit);
  CHECK(world.fetch(true, "t", 1).error_code == ErrorCode::none);
  SUBCASE("committed") {
    world.mark(1, 0, true);
    CHECK(world.fetch(true).committed_offset == 8);
  }
  SUBCASE("aborted") {
    world.mark(1, 0, false);
    CHECK(world.fetch(true).committed_offset == 5);
  }
  SUBCASE("by an epoch above, as a fenced producer's transaction is ended") {
    world.mark(1, 1, false);
    CHECK(world.fetch(true).committed_offset == 5);
  }
  SUBCASE("not by a marker of somebody else, or of an earlier epoch") {
    world.stage(1, 9, -1, "", {}, 3);
    world.mark(2, 0, true);
    world.mark(1, 2, true);
    CHECK(world.fetch(true).error_code == ErrorCode::unstable_offset_commit);
    world.mark(1, 3, true);
    CHECK(world.committed() == 9);
  }
  CHECK(same_durable(world.shard, world.rebuilt()));
}

TEST_CASE("a transaction commits offsets for a member of this generation only") {
  GroupWorld world;
  const auto ids = world.stable(2);
  CHECK(world.stage(1, 8, 1, ids[0]) == ErrorCode::none);
  CHECK(world.stage(1, 8, 0, ids[0]) == ErrorCode::illegal_generation);
  CHECK(world.stage(1, 8, 1, "who") == ErrorCode::unknown_member_id);
  CHECK(world.stage(1, 8, 1, ids[0], "name") == ErrorCode::unknown_member_id);
  CHECK(world.stage(1, 8) == ErrorCode::none);  // a producer of before KIP-447 cannot say for whom
  world.leave(ids[1]);
  world.join({.member_id = ids[0]});
  CHECK(world.stage(1, 9, 1, ids[0]) == ErrorCode::illegal_generation);
  CHECK(world.stage(1, 9, 1, ids[1]) == ErrorCode::unknown_member_id);
}

TEST_CASE("records decide the order: a plain commit between staging and marker stays, here and after a failover") {
  GroupWorld world;
  world.stage(1, 8);
  world.commit(6);
  CHECK(world.committed() == 6);
  CHECK(world.fetch(true).error_code == ErrorCode::unstable_offset_commit);
  world.mark(1, 0, true);
  CHECK(world.committed() == 6);
  CHECK(world.fetch(true).committed_offset == 6);
  CHECK(same_durable(world.shard, world.rebuilt()));
}

TEST_CASE("two transactions on one partition: the later record wins, once its marker is there") {
  GroupWorld world;
  world.stage(1, 8);
  world.stage(2, 9);
  SUBCASE("marked first") {
    world.mark(2, 0, true);
    CHECK(world.committed() == 9);
    CHECK(world.fetch(true).error_code == ErrorCode::unstable_offset_commit);
    world.mark(1, 0, true);
    CHECK(world.committed() == 9);
  }
  SUBCASE("marked last") {
    world.mark(1, 0, true);
    CHECK(world.committed() == 8);
    world.mark(2, 0, true);
    CHECK(world.committed() == 9);
  }
  SUBCASE("never") {
    world.mark(2, 0, false);
    world.mark(1, 0, true);
    CHECK(world.committed() == 8);
  }
  SUBCASE("staged anew, and so behind the other") {
    world.stage(1, 10);
    world.mark(2, 0, true);
    CHECK(world.committed() == 9);
    world.mark(1, 0, true);
    CHECK(world.committed() == 10);
  }
  CHECK(same_durable(world.shard, world.rebuilt()));
}

TEST_CASE("what is deleted is gone with what transactions have staged for it") {
  GroupWorld world;
  world.commit(5);
  world.stage(1, 8);
  world.stage(1, 8, -1, "", {}, 0, 1);
  SUBCASE("by a client") {
    wire::OffsetDeleteRequest request;
    request.group_id = "g";
    request.topics = {{"t", {{0}, {1}}}};
    world.perform(world.shard.delete_offsets(request, 99, world.now));
  }
  SUBCASE("with its topic") {
    world.perform(world.shard.forget_topic("t", world.now));
    world.settle_timers();
  }
  world.mark(1, 0, true);
  CHECK(world.committed("t", 0) == kNoOffset);
  CHECK(world.committed("t", 1) == kNoOffset);
  CHECK(same_durable(world.shard, world.rebuilt()));
}

TEST_CASE("offsets of a group without members are forgotten after their retention, and the group with them") {
  GroupWorld world;
  const std::string id = world.stable(1)[0];
  world.commit(7, 1, id);
  world.pass(2h);  // the session is over within that time, and retention counts from there
  CHECK(world.committed() == kNoOffset);
  CHECK(world.state() == "Dead");
  CHECK(world.rebuilt().groups().empty());
}

TEST_CASE("what is committed to a group after its last member has left buys no time") {
  GroupWorld world;
  const std::string id = world.stable(1)[0];
  world.commit(7, 1, id);
  world.leave(id);
  REQUIRE(world.state() == "Empty");
  world.pass(55min);
  CHECK(world.commit(8) == ErrorCode::none);
  CHECK(world.committed() == 8);
  world.pass(20min);
  CHECK(world.committed() == kNoOffset);
}

TEST_CASE("not forgotten: what members read, what is staged, what a round is under way about") {
  GroupConfig config = group_config();
  config.max_session_timeout = 24h;
  GroupWorld world(config);
  SUBCASE("offsets of subscribed topics stay, others of the same group go") {
    const auto id = world.invited("g", {.session = 5h});
    const auto join = world.join({.member_id = id, .session = 5h});
    world.pass(3s);
    world.sync(id, world.joined(join).generation_id, {{id, "x"}});
    world.commit(7, 1, id);
    world.commit(7, 1, id, "u");
    SUBCASE("in peace") {
      world.pass(2h);
      CHECK(world.committed("t") == 7);
      CHECK(world.committed("u") == kNoOffset);
    }
    SUBCASE("but nothing at all between rounds, when nobody knows who reads what") {
      const auto other = world.invited("g", {.session = 5h});
      world.join({.member_id = other, .session = 5h, .rebalance = 4h});
      REQUIRE(world.state() == "PreparingRebalance");
      world.go_to(world.now.now + 70min);
      world.perform(world.shard.on_timer(world.now));
      CHECK(world.committed("u") == 7);
    }
  }
  SUBCASE("staged offsets") {
    world.commit(7);
    world.stage(1, 8);
    world.pass(3h);
    CHECK(world.committed() == 7);
    world.mark(1, 0, false);
    world.pass(20min);
    CHECK(world.committed() == kNoOffset);
  }
  SUBCASE("offsets with a retention of their own, until it is over") {
    wire::OffsetCommitRequest request;
    request.group_id = "g";
    request.retention_time_ms = 3 * 3600 * 1000;
    request.topics.push_back({"t", {}, {{0, 7, -1, ""}}});
    world.perform(world.shard.commit(request, 99, world.now, 9));
    world.pass(2h);
    CHECK(world.committed() == 7);
    world.pass(2h);
    CHECK(world.committed() == kNoOffset);
  }
}

TEST_CASE("offsets of a deleted topic are forgotten, however many") {
  GroupWorld world;
  for (PartitionId p = 0; p < 2500; ++p) world.commit(7, -1, "", "t", p);
  world.commit(7, -1, "", "u");
  world.perform(world.shard.forget_topic("t", world.now));
  world.settle_timers();
  CHECK(world.group().offsets.size() == 1);
  CHECK(world.committed("u") == 7);
}

TEST_CASE("offsets of a deleted topic do not pass to one that has its name, whoever missed the deletion") {
  GroupWorld world;
  Uuid old_id;
  old_id.bytes[0] = 1;
  Uuid new_id;
  new_id.bytes[0] = 2;
  wire::OffsetCommitRequest commit;
  commit.group_id = "g";
  commit.topics.push_back({"t", old_id, {{0, 7, -1, ""}}});
  world.perform(world.shard.commit(commit, 99, world.now, 9));
  const GroupWorld other = world.failed_over();
  wire::OffsetFetchRequest::OffsetFetchRequestGroup request;
  request.group_id = "g";
  request.topics.emplace().push_back({"t", old_id, {0}});
  CHECK(other.shard.fetch(request, false).topics.at(0).partitions.at(0).committed_offset == 7);
  request.topics->at(0).topic_id = new_id;
  CHECK(other.shard.fetch(request, false).topics.at(0).partitions.at(0).committed_offset == kNoOffset);
}

TEST_CASE("the deletion of a topic leaves the offsets of a new topic with its name") {
  GroupWorld world;
  const Uuid old_id{{1}}, new_id{{2}};
  const auto commit = [&](const Uuid& topic_id, PartitionId partition) {
    wire::OffsetCommitRequest request;
    request.group_id = "g";
    request.topics.push_back({"t", topic_id, {{partition, 7, -1, ""}}});
    world.perform(world.shard.commit(request, world.next_token++, world.now, 9));
  };
  commit(old_id, 0);
  commit({}, 1);
  SUBCASE("the shard learns of the deletion after the commit") {
    commit(new_id, 2);
    world.perform(world.shard.forget_topic("t", world.now, new_id));
  }
  SUBCASE("the commit precedes a retry of the tombstones") {
    world.log_refuses = true;
    world.perform(world.shard.forget_topic("t", world.now));
    world.log_refuses = false;
    commit(new_id, 2);
  }
  world.pass(5s);
  CHECK(world.committed("t", 0) == kNoOffset);
  CHECK(world.committed("t", 1) == kNoOffset);
  CHECK(world.committed("t", 2) == 7);
}

TEST_CASE("OffsetDelete: not under the feet of a reader") {
  GroupWorld world;
  const std::string id = world.stable(1)[0];
  world.commit(7, 1, id);
  world.commit(7, 1, id, "u");
  wire::OffsetDeleteRequest request;
  request.group_id = "g";
  request.topics = {{"t", {{0}}}, {"u", {{0}, {1}}}};
  world.perform(world.shard.delete_offsets(request, 99, world.now));
  const auto& answer = world.reply<wire::OffsetDeleteResponse>(99);
  CHECK(answer.topics.at(0).partitions.at(0).error_code == ErrorCode::group_subscribed_to_topic);
  CHECK(answer.topics.at(1).partitions.at(0).error_code == ErrorCode::none);
  CHECK(world.committed("t") == 7);
  CHECK(world.committed("u") == kNoOffset);
  request.group_id = "nowhere";
  world.perform(world.shard.delete_offsets(request, 100, world.now));
  CHECK(world.reply<wire::OffsetDeleteResponse>(100).error_code == ErrorCode::group_id_not_found);
}

TEST_CASE("tools: what is listed, described and deleted") {
  GroupWorld world;
  const std::string id = world.stable(1)[0];
  world.commit(1, -1, "", "t", 0, "simple");
  wire::ListGroupsRequest list;
  CHECK(world.shard.list(list).size() == 2);
  list.states_filter = {"stable"};
  REQUIRE(world.shard.list(list).size() == 1);
  CHECK(world.shard.list(list)[0].group_id == "g");
  CHECK(world.shard.list(list)[0].protocol_type == "consumer");
  CHECK(world.shard.list(list)[0].group_type == "classic");
  list.types_filter = {"consumer"};
  CHECK(world.shard.list(list).empty());

  const auto described = world.shard.describe("g");
  CHECK(described.group_state == "Stable");
  CHECK(described.protocol_data == "range");
  REQUIRE(described.members.size() == 1);
  CHECK(described.members[0].client_host == "/10.0.0.9");
  CHECK(as_text(described.members[0].member_assignment.view) == "of " + id);
  CHECK(world.shard.describe("nowhere").group_state == "Dead");

  world.perform(world.shard.delete_groups({"g", "simple", "nowhere"}, 99, world.now));
  const auto& answer = world.reply<wire::DeleteGroupsResponse>(99);
  CHECK(answer.results.at(0).error_code == ErrorCode::non_empty_group);
  CHECK(answer.results.at(1).error_code == ErrorCode::none);
  CHECK(answer.results.at(2).error_code == ErrorCode::group_id_not_found);
  CHECK(world.state("simple") == "Dead");
  world.leave(id);
  world.perform(world.shard.delete_groups({"g"}, 100, world.now));
  CHECK(world.state() == "Dead");
  CHECK(world.rebuilt().groups().empty());
}
