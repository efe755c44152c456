#include "truetime/kernel/service_clock.h"

#include <algorithm>
#include <vector>

namespace truetime {
namespace {

// Returns the part of `amount` that a slew of `ppm` has covered after `elapsed`.
Duration Slewed(Duration amount, int64_t ppm, Duration elapsed) {
  const Duration most(static_cast<int64_t>(__int128{elapsed.count()} * ppm / 1'000'000));
  return std::clamp(amount, -most, most);
}

// Returns the median of the masters that have chronyd, or else of the system clocks. Of two values
// it takes the lower, because a clock that is set ahead cannot be set back.
Timestamp UtcOf(const MasterReplies::Survey& survey) {
  const auto& times = survey.by_chrony.empty() ? survey.by_system_clock : survey.by_chrony;
  return times[(times.size() - 1) / 2];
}

// During a change, the clocks follow the old masters, unless chronyd has their place.
const MasterSet& Followed(const Masters& masters) {
  return masters.from.empty() ? masters.to : masters.from;
}

}  // namespace

std::optional<Timestamp> ServiceClock::At(BaseTime now) const {
  if (!value_) return std::nullopt;
  const Duration elapsed = now - since_;
  return *value_ + elapsed + Slewed(to_masters_, rules_.to_masters_ppm, elapsed) +
         Slewed(to_utc_, rules_.to_utc_ppm, elapsed);
}

void ServiceClock::FallSilent(BaseTime now) {
  value_.reset();
  since_ = now;
  to_masters_ = to_utc_ = Duration(0);
}

void ServiceClock::Expect(Timestamp time, BaseTime now) {
  if (!expected_ || expected_->Below(now, rules_.drift) < time) expected_ = {now, time};
}

ServiceClock::Did ServiceClock::Tick(const Masters& masters, const MasterReplies& replies,
                                     std::optional<Interval> utc, BaseTime now) {
  if (value_) {
    if (Steer(Followed(masters), replies, utc, now)) return Did::kNothing;
    FallSilent(now);
    return Did::kFellSilent;
  }
  if (now - since_ < rules_.silence) return Did::kNothing;
  const std::optional<MasterReading> reading = replies.Read(masters, utc, now);
  value_ = reading ? reading->interval.latest : ColdStart(masters, replies, now);
  if (!value_) return Did::kNothing;
  since_ = now;
  return reading ? Did::kStarted : Did::kStartedCold;
}

std::optional<Timestamp> ServiceClock::ColdStart(const Masters& masters,
                                                 const MasterReplies& replies, BaseTime now) const {
  if (!masters.Has(self_)) return std::nullopt;
  for (const MasterSet* const set : {&masters.from, &masters.to}) {
    if (!set->empty() && replies.Of(*set, now).ceilings.size() < MajorityOf(*set)) return {};
  }
  const MasterReplies::Survey survey = replies.Of(masters.all(), now);
  // The best guess is a clock that still runs, and otherwise UTC. That must be the UTC to which the
  // clock will steer, or it could be set anew after each start.
  const Timestamp utc = UtcOf(replies.Of(Followed(masters), now));
  Timestamp start = survey.upper.empty() ? utc : survey.upper.back();
  if (utc - start > rules_.behind_utc_max) start = utc;
  if (expected_) start = std::max(start, expected_->Below(now, rules_.drift));
  // Only the ceiling makes the guess safe.
  const Timestamp ceiling = survey.ceilings.back();
  if (start >= ceiling) return start;
  if (ceiling - start <= rules_.ceiling_wait_max) return std::nullopt;
  return ceiling;
}

bool ServiceClock::Steer(const MasterSet& set, const MasterReplies& replies,
                         std::optional<Interval> utc, BaseTime now) {
  const Timestamp own = *At(now);
  value_ = own;
  since_ = now;
  to_masters_ = to_utc_ = Duration(0);
  MasterReplies::Survey survey = replies.Of(set, now);
  const size_t majority = MajorityOf(set);
  if (set.empty() && utc) {
    survey.lower = {utc->earliest};
    survey.upper = {utc->latest};
  }
  if (survey.ceilings.size() >= majority) to_utc_ = UtcOf(survey) - own;
  if (to_utc_ > rules_.behind_utc_max) return false;
  if (survey.lower.size() < majority) return true;

  // Only a proven distance counts. Delays that are longer one way would else push all clocks along.
  const Duration behind = survey.lower[majority - 1] - own;
  const Duration ahead = own - survey.upper[survey.upper.size() - majority];
  to_masters_ = std::max(behind, Duration(0)) - std::max(ahead, Duration(0));
  // If a bare majority disagrees, only the clocks that are behind give up.
  return std::max(behind, own - survey.upper[majority - 1]) <= rules_.from_masters_max;
}

}  // namespace truetime
