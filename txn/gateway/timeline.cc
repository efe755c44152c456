#include "txn/gateway/timeline.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_format.h"
#include "txn/calls/group_caller.h"

namespace txn {

using runtime::Duration;
using runtime::MonotonicTime;

namespace {

std::string TimeOfDayInUtc(runtime::Timestamp time) {
  const int64_t microseconds = time.nanoseconds() / 1000;
  const int64_t seconds = microseconds / 1'000'000;
  return absl::StrFormat("%02d:%02d:%02d.%06d", seconds / 3600 % 24, seconds / 60 % 60,
                         seconds % 60, microseconds % 1'000'000);
}

}  // namespace

std::string DescribeStamp(runtime::Timestamp earliest, runtime::Timestamp latest,
                          std::optional<runtime::Timestamp> prepared) {
  const std::string clock =
      latest.nanoseconds() == 0
          ? "TrueTime unknown"
          : absl::StrFormat("TrueTime [%s, %s]", TimeOfDayInUtc(earliest), TimeOfDayInUtc(latest));
  return prepared ? clock + ", prepare timestamp " + TimeOfDayInUtc(*prepared) : clock;
}

const char* StepName(TimelineStep::Kind kind) {
  using enum TimelineStep::Kind;
  switch (kind) {
    case kSession:
      return "session";
    case kLockWait:
      return "lock wait";
    case kRead:
      return "read";
    case kLock:
      return "lock writes";
    case kPrepare:
      return "prepare";
    case kReplication:
      return "replication";
    case kCommitWait:
      return "commit wait";
    case kApply:
      return "apply";
    case kWay:
      return "messages";
    case kWholeCommitWait:
      return "whole commit wait";
    case kSave:
      return "leader's disk";
    case kParticipantPrepare:
      return "participant prepare";
  }
  return "?";
}

void Timeline::Spend(TimelineStep::Kind kind, MonotonicTime now, storage::GroupId group) {
  Add(kind, now - end_, now, group);
}

void Timeline::Add(TimelineStep::Kind kind, Duration length, MonotonicTime now,
                   storage::GroupId group, std::string detail) {
  length = std::min(length, now - end_);
  if (length <= Duration(0)) return;
  steps_.push_back({.kind = kind,
                    .begin = end_ - begin_,
                    .length = length,
                    .group = group,
                    .detail = std::move(detail),
                    .leader = caller_.LeaderOf(group).value_or(runtime::NodeId())});
  end_ = end_ + length;
}

void Timeline::Explain(size_t first, TimelineStep::Kind kind, const std::string& detail) {
  for (size_t i = first; i < steps_.size(); ++i) {
    if (steps_[i].kind == kind) steps_[i].detail = detail;
  }
}

void Timeline::Describe(TimelineStep::Kind kind, storage::GroupId group, std::string detail) {
  const auto step = std::find_if(steps_.rbegin(), steps_.rend(), [&](const TimelineStep& one) {
    return one.kind == kind && one.group == group;
  });
  if (step != steps_.rend()) {
    step->detail = std::move(detail);
    return;
  }
  steps_.push_back({.kind = kind,
                    .begin = end_ - begin_,
                    .group = group,
                    .detail = std::move(detail),
                    .leader = caller_.LeaderOf(group).value_or(runtime::NodeId())});
}

void Timeline::AddBeside(TimelineStep::Kind kind, Duration before, Duration length,
                         storage::GroupId group) {
  if (length <= Duration(0)) return;
  steps_.push_back({.kind = kind,
                    .begin = end_ - begin_ - before,
                    .length = length,
                    .group = group,
                    .leader = caller_.LeaderOf(group).value_or(runtime::NodeId())});
}

}  // namespace txn
