#include "cluster/time/cluster_source.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cluster/calls.h"
#include "runtime/base/status_macros.h"
#include "runtime/metrics/log.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/blocking.h"
#include "runtime/world/clocks.h"
#include "runtime/world/experiments.h"

namespace cluster {

using runtime::Duration;
using runtime::NodeId;
using runtime::Task;
using runtime::Timestamp;
using truetime::BaseTime;

namespace {

// Epsilon grows by about a thousandth of the time between two rounds.
constexpr Duration kBusyRound = std::chrono::milliseconds(50);
constexpr Duration kIdleRound = std::chrono::milliseconds(250);
constexpr Duration kAskTimeout = std::chrono::milliseconds(500);
constexpr Duration kSaveRetry = std::chrono::milliseconds(200);
// A node asks for a higher ceiling when a commit comes this near to the present one.
constexpr Duration kCeilingNear = std::chrono::seconds(1);
// The ceiling that it asks for is this far above the commit.
constexpr Duration kCeilingAhead = std::chrono::milliseconds(1500);
// A master saves this much more than it is asked for, so that one write serves all nodes. Together
// with kCeilingAhead it is less than a master's silence, so no restart waits for the ceiling.
constexpr Duration kCeilingSpare = std::chrono::seconds(1);

Task<absl::Status> WaitUntilSet(runtime::Event* event) { co_return co_await event->Wait(); }

ClusterSource::Report DecodeTimeReply(const wire::TimeReply& in) {
  return {.reply = {.clock = in.has_clock() ? std::optional(Timestamp(in.clock())) : std::nullopt,
                    .ceiling = Timestamp(in.ceiling()),
                    .utc = Timestamp(in.utc()),
                    .has_chrony = in.has_chrony()},
          .wants_masters = in.wants_masters(),
          .saved_version = in.saved_version()};
}

wire::TimeReply EncodeTimeReply(const ClusterSource::Report& report) {
  wire::TimeReply out;
  if (report.reply.clock) out.set_clock(report.reply.clock->nanoseconds());
  out.set_ceiling(report.reply.ceiling.nanoseconds());
  out.set_utc(report.reply.utc.nanoseconds());
  out.set_has_chrony(report.reply.has_chrony);
  out.set_wants_masters(report.wants_masters);
  out.set_saved_version(report.saved_version);
  return out;
}

}  // namespace

ClusterSource::ClusterSource(runtime::World* world, std::unique_ptr<truetime::TimeSource> utc,
                             ClusterSourceOptions options)
    : world_(*world),
      options_(std::move(options)),
      utc_(world, std::move(utc)),
      replies_(rules_),
      clock_(world->node(), rules_, truetime::ReadBase(world->clocks(), truetime::BaseClock::kRaw)),
      suspended_(world->clocks().Suspended().at_most),
      awake_since_(BaseTime::Min()),
      record_(options_.record),
      saved_(options_.is_saved ? std::optional(record_) : std::nullopt),
      ceiling_(Timestamp::Min().nanoseconds()),
      needed_(Timestamp::Min().nanoseconds()),
      scope_(world->loop(0)) {
  FenceRemoved();
}

ClusterSource::~ClusterSource() { *self_ = nullptr; }

truetime::TrueTimeOptions ClusterSource::ForTrueTime(truetime::TrueTimeOptions options) {
  options.clock.drift_ppm = truetime::ClusterTimeRules::kDriftPpm;
  options.clock.holdover_after = truetime::ClusterTimeRules().reading_life;
  options.clock.holdover_max = Duration(0);
  options.poll_period = kIdleRound;
  return options;
}

void ClusterSource::Start(truetime::TrueTime* truetime) {
  truetime_ = truetime;
  answering_ = runtime::Serve<wire::TimeRequest, wire::TimeReply>(
      &world_.network(), kTime, &world_.loop(0),
      [this](NodeId, wire::TimeRequest request) { return Answer(std::move(request)); });
  scope_.Spawn(utc_.Poll());
  scope_.Spawn(SaveChanges());
  scope_.Spawn(AskInRounds());
}

Task<absl::Status> ClusterSource::WaitUntilServing() {
  while (!saved_ || (masters().Has(world_.node()) && !clock_.At(Look()))) {
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(kBusyRound));
  }
  co_return absl::OkStatus();
}

Task<void> ClusterSource::Close() {
  answering_ = {};
  co_await scope_.Close();
}

// --- Readings ---

BaseTime ClusterSource::Look() {
  const BaseTime now = truetime::ReadBase(world_.clocks(), base());
  const runtime::Suspensions suspended = world_.clocks().Suspended();
  if (suspended.at_least <= suspended_) {
    suspended_ = std::min(suspended_, suspended.at_most);
    return now;
  }
  suspended_ = suspended.at_most;
  awake_since_ = truetime::ReadBase(world_.clocks(), base());
  replies_.ForgetAll();
  clock_.FallSilent(awake_since_);
  return awake_since_;
}

std::optional<truetime::Interval> ClusterSource::Utc(BaseTime now) {
  return utc_.At(now, rules_.drift, rules_.reading_life);
}

ClusterSource::Report ClusterSource::OwnReport() { return ReportAt(Look()); }

ClusterSource::Report ClusterSource::ReportAt(BaseTime now) {
  const std::optional<truetime::Interval> utc = Utc(now);
  return {.reply = {.clock = clock_.At(now),
                    .ceiling = saved_ ? saved_->ceiling : Timestamp::Min(),
                    .utc = utc ? utc->middle() : world_.clocks().Realtime(),
                    .has_chrony = utc.has_value()},
          .wants_masters = options_.wants_masters,
          .saved_version = saved_ ? saved_->masters.version : 0};
}

void ClusterSource::Tick(BaseTime now) {
  using Did = truetime::ServiceClock::Did;
  replies_.Hear(world_.node(), ReportAt(now).reply, now, now);
  const Did did = clock_.Tick(masters(), replies_, Utc(now), now);
  if (did == Did::kNothing) return;
  replies_.Hear(world_.node(), ReportAt(now).reply, now, now);
  if (did == Did::kStarted) return world_.experiments().Probe("cluster.clock_started");
  const bool is_cold = did == Did::kStartedCold;
  world_.experiments().Probe(is_cold ? "cluster.clock_started_cold" : "cluster.clock_given_up");
  world_.log().Write(
      is_cold ? runtime::Severity::kInfo : runtime::Severity::kWarning, "truetime.service_clock",
      {{"what", is_cold ? "it starts above the ceiling, since too few masters run"
                        : "it is far from the masters or behind UTC, and is set anew"}});
}

Task<absl::StatusOr<truetime::Reading>> ClusterSource::Read() {
  const Timestamp passed = last_earliest_ ? truetime_->Now().earliest : Timestamp::Min();
  const BaseTime now = Look();
  Tick(now);
  const std::optional<truetime::MasterReading> read = replies_.Read(masters(), Utc(now), now);
  has_reading_ = read.has_value();
  if (!read) co_return WhyNoReading(now);
  last_earliest_ = {now, read->interval.earliest};
  // The ceiling vouches only for times that these replies show to have passed.
  TakeCeiling(read->ceiling, /*may_rise=*/read->interval.earliest >= passed);
  truetime::Reading reading;
  reading.before = reading.after = now;
  reading.interval = read->interval;
  if (masters().only_utc()) reading.leap_at = utc_.leap_at();
  reading.detail.reference = truetime::DescribeMasters(masters().from);
  if (masters().changing()) {
    absl::StrAppend(&reading.detail.reference, " and ", truetime::DescribeMasters(masters().to));
  }
  co_return reading;
}

absl::Status ClusterSource::WhyNoReading(BaseTime now) const {
  for (const truetime::MasterSet* const set : {&masters().from, &masters().to}) {
    const size_t running = replies_.Of(*set, now).lower.size();
    if (set->empty() || running >= truetime::MajorityOf(*set)) continue;
    return absl::UnavailableError(absl::StrCat("too few time masters tell their clocks: ", running,
                                               " of ", truetime::DescribeMasters(*set)));
  }
  return absl::UnavailableError(absl::StrCat(
      "the cluster takes its time from chronyd, so this node needs one too: ", utc_.trouble()));
}

// --- The ceiling ---

bool ClusterSource::Covers(Timestamp time) {
  const Timestamp ceiling(ceiling_.load());
  if (time + kCeilingNear < ceiling) return true;
  int64_t needed = needed_.load();
  while (needed < time.nanoseconds() &&
         !needed_.compare_exchange_weak(needed, time.nanoseconds())) {
  }
  if (time < ceiling) return true;
  if (!is_woken_.exchange(true)) {
    world_.loop(0).Post([self = self_] {
      if (*self != nullptr) (*self)->ask_now_.Set();
    });
  }
  return false;
}

void ClusterSource::TakeCeiling(Timestamp ceiling, bool may_rise) {
  const bool rises = ceiling > Timestamp(ceiling_.load());
  if (rises && !may_rise) return;
  ceiling_.store(ceiling.nanoseconds());
  has_risen_ |= rises;
}

bool ClusterSource::TakeRise() { return std::exchange(has_risen_, false); }

// --- Questions ---

Task<void> ClusterSource::AskInRounds() {
  while (!scope_.cancel_scope().cancelled()) {
    ask_now_.Reset();
    is_woken_.store(false);
    AskRound();
    const bool is_busy =
        has_reading_ && !masters().only_utc() && last_earliest_->value < Timestamp(ceiling_.load());
    (co_await runtime::WithTimeout(is_busy ? kBusyRound : kIdleRound, WaitUntilSet(&ask_now_)))
        .IgnoreError();
  }
}

void ClusterSource::AskRound() {
  const Timestamp needed(needed_.load());
  const bool raises = has_reading_ && needed != Timestamp::Min() &&
                      needed + kCeilingNear >= Timestamp(ceiling_.load());
  for (const NodeId master : masters().all()) {
    if (master != world_.node()) AskOnce(master, Timestamp::Min(), &asking_);
    // This reply waits for a disk, so it is a call of its own.
    if (raises) AskOnce(master, needed + kCeilingAhead, &raising_);
  }
  if (!has_reading_ && !nodes_.empty()) {
    AskOnce(nodes_[next_node_++ % nodes_.size()], Timestamp::Min(), &asking_);
  }
  if (asking_.empty()) truetime_->PollSoon();
}

void ClusterSource::AskOnce(NodeId node, Timestamp ceiling, truetime::MasterSet* pending) {
  if (pending->insert(node).second) scope_.Spawn(AskAndPoll(node, ceiling, pending));
}

Task<void> ClusterSource::AskAndPoll(NodeId node, Timestamp ceiling, truetime::MasterSet* pending) {
  if ((co_await Ask(node, ceiling)).ok()) truetime_->PollSoon();
  pending->erase(node);
}

Task<absl::StatusOr<ClusterSource::Report>> ClusterSource::Ask(NodeId node, Timestamp ceiling) {
  const BaseTime asked = Look();
  wire::TimeRequest request;
  EncodeMasters(masters(), request.mutable_masters());
  request.set_node(node.value());
  if (ceiling != Timestamp::Min()) request.set_ceiling(ceiling.nanoseconds());
  if (last_earliest_)
    request.set_expected(last_earliest_->Below(asked, rules_.drift).nanoseconds());
  CO_ASSIGN_OR_RETURN(const wire::TimeReply reply,
                      co_await runtime::Call(&world_.network(), kTime, node, std::move(request),
                                             kAskTimeout, runtime::Lane::kShared));
  Adopt(DecodeMasters(reply.masters()));
  const Report report = DecodeTimeReply(reply);
  const BaseTime now = Look();
  if (asked > awake_since_) replies_.Hear(node, report.reply, asked, now);
  co_return report;
}

Task<absl::StatusOr<wire::TimeReply>> ClusterSource::Answer(wire::TimeRequest request) {
  // A new node may have the address of a master that has lost its disk.
  if (NodeId(request.node()) != world_.node()) {
    co_return absl::NotFoundError(absl::StrCat("node ", request.node(), " is not at this address"));
  }
  Adopt(DecodeMasters(request.masters()));
  if (request.has_expected()) clock_.Expect(Timestamp(request.expected()), Look());
  if (request.has_ceiling()) {
    const Timestamp ceiling(request.ceiling());
    if (record_.ceiling < ceiling) {
      record_.ceiling = ceiling + kCeilingSpare;
      changed_.Set();
    }
    while (!saved_ || saved_->ceiling < ceiling) {
      written_.Reset();
      CO_RETURN_IF_ERROR(co_await written_.Wait());
    }
  }
  wire::TimeReply reply = EncodeTimeReply(OwnReport());
  EncodeMasters(masters(), reply.mutable_masters());
  co_return reply;
}

// --- The file ---

void ClusterSource::Adopt(const truetime::Masters& masters) {
  if (masters.version <= record_.masters.version) return;
  record_.masters = masters;
  FenceRemoved();
  changed_.Set();
  ask_now_.Set();
  world_.log().Write(runtime::Severity::kInfo, "truetime.masters",
                     {{"version", masters.version},
                      {"from", truetime::DescribeMasters(masters.from)},
                      {"to", truetime::DescribeMasters(masters.to)}});
}

void ClusterSource::FenceRemoved() {
  // A removed node may find itself in the list. It fences nobody, or its own calls would fail.
  if (masters().fenced.empty() || masters().fenced.contains(world_.node())) return;
  world_.experiments().Probe("cluster.nodes_fenced");
  options_.fence(masters().fenced);
}

void ClusterSource::SetObstacle(std::string obstacle) {
  if (std::exchange(obstacle_, std::move(obstacle)) == obstacle_ || obstacle_.empty()) return;
  world_.log().Write(runtime::Severity::kInfo, "truetime.change_waits", {{"why", obstacle_}});
}

Task<void> ClusterSource::SaveChanges() {
  absl::Status last;
  while (!scope_.cancel_scope().cancelled()) {
    changed_.Reset();
    if (saved_ == record_) {
      (co_await changed_.Wait()).IgnoreError();
      continue;
    }
    const TimeRecord record = record_;
    const absl::Status written = co_await runtime::RunBlocking(
        &world_.blocking(), [save = options_.save, record] { return save(record); });
    if (written.ok()) {
      saved_ = record;
      written_.Set();
    } else {
      if (last.ok()) {
        world_.log().Write(runtime::Severity::kWarning, "truetime.not_saved",
                           {{"why", written.message()}});
      }
      (co_await runtime::SleepFor(kSaveRetry)).IgnoreError();
    }
    last = written;
  }
}

}  // namespace cluster
