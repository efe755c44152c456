#include "shardmaster/master_records.h"

namespace shardmaster {

namespace {

wire::ChangeRequest::Kind Encode(Order::Kind kind) {
  switch (kind) {
    case Order::Kind::kAddLearner:
      return wire::ChangeRequest::ADD_LEARNER;
    case Order::Kind::kPromote:
      return wire::ChangeRequest::PROMOTE;
    case Order::Kind::kRemove:
      return wire::ChangeRequest::REMOVE;
    case Order::Kind::kLead:
      return wire::ChangeRequest::LEAD;
    case Order::Kind::kSplit:
      return wire::ChangeRequest::SPLIT;
    case Order::Kind::kChangeLoop:
      return wire::ChangeRequest::CHANGE_LOOP;
    case Order::Kind::kMerge:
      return wire::ChangeRequest::MERGE;
    case Order::Kind::kDivide:
      return wire::ChangeRequest::DIVIDE;
    case Order::Kind::kUnite:
      return wire::ChangeRequest::UNITE;
    case Order::Kind::kBeginLocalReads:
    case Order::Kind::kEndLocalReads:
      break;  // No leader gets these.
  }
  return wire::ChangeRequest::LEAD;
}

void Encode(const txn::LoadSample& sample, wire::Load::Sample* out) {
  out->set_client(sample.client.value());
  out->set_locks(sample.locks);
  for (const txn::LoadSample::Touch& touch : sample.touches) {
    wire::Load::Sample::Touch* const one = out->add_touches();
    one->set_key(touch.key);
    one->set_end(touch.end);
    one->set_writes(touch.writes);
  }
}

txn::LoadSample Decode(const wire::Load::Sample& in) {
  txn::LoadSample sample{.client = runtime::NodeId(in.client()), .locks = in.locks()};
  for (const wire::Load::Sample::Touch& touch : in.touches())
    sample.touches.push_back({touch.key(), touch.end(), touch.writes()});
  return sample;
}

}  // namespace

void Encode(const ShardLoad& load, wire::Load* out) {
  out->set_requests(load.requests);
  out->set_writes(load.writes);
  out->set_bytes(load.bytes);
  out->set_middle(load.middle);
  out->set_settled(load.settled);
  out->set_sized(load.sized);
  for (const uint64_t bytes : load.range_bytes) out->add_range_bytes(bytes);
  for (const txn::LoadSample& sample : load.samples) Encode(sample, out->add_samples());
}

ShardLoad Decode(const wire::Load& in) {
  ShardLoad load{.requests = in.requests(),
                 .writes = in.writes(),
                 .bytes = in.bytes(),
                 .settled = in.settled(),
                 .sized = in.sized(),
                 .middle = in.middle(),
                 .range_bytes = {in.range_bytes().begin(), in.range_bytes().end()}};
  for (const wire::Load::Sample& sample : in.samples()) load.samples.push_back(Decode(sample));
  return load;
}

void Encode(const NodeLoad& load, wire::NodeLoad* out) {
  out->set_cpu(load.cpu);
  out->set_spare(load.spare);
  for (const double loop : load.loops) out->add_loops(static_cast<float>(loop));
  if (load.strain == NodeLoad::Strain::kFull) out->set_strain(wire::NodeLoad::FULL);
  if (load.strain == NodeLoad::Strain::kBusy) out->set_strain(wire::NodeLoad::BUSY);
  for (const NodeLoad::Use& use : load.uses) {
    wire::NodeLoad::Use* const one = out->add_uses();
    one->set_group(use.group.value());
    one->set_recent(use.recent);
    one->set_minute(use.minute);
    one->set_seconds(use.seconds);
  }
  for (const NodeLoad::Pair& pair : load.pairs) {
    wire::NodeLoad::Pair* const one = out->add_pairs();
    one->set_first(pair.first.value());
    one->set_second(pair.second.value());
    one->set_minute(pair.minute);
  }
  for (const auto& [group, reads] : load.local_reads) {
    wire::NodeLoad::Use* const one = out->add_local_reads();
    one->set_group(group.value());
    one->set_recent(reads);
  }
}

NodeLoad Decode(const wire::NodeLoad& in) {
  using storage::GroupId;
  NodeLoad load{.cpu = in.cpu(), .spare = in.spare(), .counted = true};
  load.loops.assign(in.loops().begin(), in.loops().end());
  if (in.strain() == wire::NodeLoad::FULL) load.strain = NodeLoad::Strain::kFull;
  if (in.strain() == wire::NodeLoad::BUSY) load.strain = NodeLoad::Strain::kBusy;
  for (const wire::NodeLoad::Use& use : in.uses()) {
    load.uses.push_back({GroupId(use.group()), use.recent(), use.minute(), use.seconds()});
  }
  for (const wire::NodeLoad::Pair& pair : in.pairs()) {
    load.pairs.push_back({GroupId(pair.first()), GroupId(pair.second()), pair.minute()});
  }
  for (const wire::NodeLoad::Use& use : in.local_reads())
    load.local_reads[GroupId(use.group())] = use.recent();
  return load;
}

wire::ChangeRequest ToRequest(const Order& order) {
  wire::ChangeRequest request;
  request.set_kind(Encode(order.kind));
  request.set_group(order.group.value());
  request.set_node(order.node.value());
  request.set_replica(order.replica.value());
  request.set_replaced(order.replaced.value());
  request.set_generation(order.generation);
  request.set_loop(order.loop);
  request.set_role(static_cast<isochron::paxos::Member::Role>(order.role));
  request.set_key(order.at);
  if (order.within != storage::KeySet("", "")) {
    request.mutable_within()->set_start(order.within.span().start);
    request.mutable_within()->set_end(order.within.span().end);
    request.mutable_within()->set_inner(order.within.EncodeInner());
  }
  request.set_other(order.other.value());
  request.set_other_generation(order.other_generation);
  request.set_configured_at(order.configured_at.value());
  return request;
}

wire::ShardOrigin ToOrigin(const Order& split) {
  wire::ShardOrigin origin;
  origin.set_cause(CauseName(split.cause));
  origin.set_reason(split.reason);
  origin.set_parent(split.group.value());
  if (split.share_cut) origin.set_share_cut(*split.share_cut);
  return origin;
}

wire::Operation ToOperation(const Order& order, runtime::Timestamp began) {
  wire::Operation operation;
  operation.set_kind(KindName(order.kind));
  operation.set_group(order.group.value());
  operation.set_node(order.node.value());
  operation.set_order(ToText(order));
  operation.set_at(order.at);
  operation.set_reason(order.reason);
  operation.set_began(began.nanoseconds());
  return operation;
}

}  // namespace shardmaster
