#include "truetime/chrony_source.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"
#include "runtime/world/clocks.h"
#include "runtime/world/datagrams.h"
#include "truetime/kernel/leap_smear.h"

namespace truetime {

namespace {

// The limit on the number of sources queried, above that of any realistic configuration.
constexpr uint32_t kSourcesMax = 64;

// The limit on chronyd's values. A wider bound is useless, and a sum of three cannot overflow.
constexpr double kSecondsMax = 1e6;

// Seconds to nanoseconds, for numbers within kSecondsMax.
Duration Nearest(double seconds) { return Duration(std::llround(seconds * 1e9)); }
Duration RoundedUp(double seconds) {
  return Duration(static_cast<int64_t>(std::ceil(seconds * 1e9)));
}

std::string LeapStatusName(uint16_t leap_status) {
  switch (static_cast<ChronyLeapStatus>(leap_status)) {
    case ChronyLeapStatus::kNormal:
      return "normal";
    case ChronyLeapStatus::kInsertSecond:
      return "insert second";
    case ChronyLeapStatus::kDeleteSecond:
      return "delete second";
    case ChronyLeapStatus::kUnsynchronised:
      return "not synchronised";
  }
  return absl::StrCat("unknown (", leap_status, ")");
}

absl::Status CheckSynchronised(const ChronyTracking& tracking) {
  if (tracking.leap_status == static_cast<uint16_t>(ChronyLeapStatus::kUnsynchronised) ||
      tracking.stratum == 0) {
    return absl::UnavailableError("chronyd is not synchronised");
  }
  if (tracking.reference_id == ChronyTracking::kLocalReference &&
      tracking.reference_address.empty()) {
    return absl::UnavailableError("chronyd follows no source but its own clock (local reference)");
  }
  return absl::OkStatus();
}

// The drift that covers the oscillator as chronyd has measured it (TT-BOUND).
absl::StatusOr<double> MeasuredDriftPpm(const ChronyTracking& tracking) {
  // The frequency may change by this much before chronyd measures it again.
  constexpr double kMarginPpm = 100;
  // With a larger skew chronyd has no estimate yet (its default of maxupdateskew).
  constexpr double kSkewMaxPpm = 1000;
  // Linux cannot steer a clock by more than about 10 %.
  constexpr double kFrequencyMaxPpm = 100'500;
  const double frequency = std::abs(tracking.frequency.value);
  if (!(frequency <= kFrequencyMaxPpm)) {
    return absl::UnavailableError(
        absl::StrCat("chronyd reports that the oscillator is off by ", frequency, " ppm"));
  }
  return frequency + std::clamp(tracking.skew.value, 0.0, kSkewMaxPpm) + kMarginPpm;
}

// TT-LEAP: turns a reading of UTC into a reading of the smeared time.
absl::Status SmearLeapSecond(ChronyLeapStatus status, Reading* reading) {
  const bool inserted = status == ChronyLeapStatus::kInsertSecond;
  if (!inserted && status != ChronyLeapStatus::kDeleteSecond) return absl::OkStatus();
  const LeapSmear smear(reading->interval.earliest, inserted ? 1 : -1);
  if (smear.IsAmbiguous(reading->interval.latest)) {
    return absl::UnavailableError("a leap second is in progress");
  }
  if (smear.IsNear(reading->interval.latest)) reading->drift_ppm += LeapSmear::kPpm;
  reading->interval = smear.Apply(reading->interval);
  reading->leap_at = smear.midnight();
  return absl::OkStatus();
}

// How long a source has been silent beyond two polling intervals.
Duration Overdue(const ChronySourceReport& source) {
  const double late = source.seconds_since_sample - std::ldexp(2.0, source.poll);
  return RoundedUp(std::clamp(late, 0.0, kSecondsMax));
}

}  // namespace

absl::StatusOr<Reading> ReadingFromTracking(const ChronyTracking& tracking,
                                            const ChronyExchange& exchange,
                                            const ChronySources& sources) {
  RETURN_IF_ERROR(CheckSynchronised(tracking));
  const double correction = tracking.correction.value;
  const double dispersion = tracking.root_dispersion.value;
  const double delay = tracking.root_delay.value;
  const double rounding = tracking.correction.rounding + tracking.root_dispersion.rounding +
                          tracking.root_delay.rounding / 2;
  // chronyd reports the root distance d of the selected source, but averages the offsets of n
  // sources with weights 1 / d_i. The error of that average is at most n / sum(1 / d_i) <= n * d.
  const double bound = sources.combined * (dispersion + std::abs(delay) / 2 + rounding);
  if (!(dispersion >= 0) || !(bound <= kSecondsMax) || !(std::abs(correction) <= kSecondsMax)) {
    return absl::UnavailableError(absl::StrCat("chronyd's bound makes no sense: correction ",
                                               correction, " s, root dispersion ", dispersion,
                                               " s, root delay ", delay, " s"));
  }
  const Duration raw = exchange.raw_after - exchange.raw_before;
  const Duration realtime = exchange.realtime_after - exchange.realtime_before;
  // Slewing can change the elapsed time by a tenth. The rest allows for coarse clocks.
  if (const Duration apart = realtime - raw, allowed = raw / 8 + Duration(1'000'000);
      apart > allowed || -apart > allowed + exchange.margins) {
    return absl::UnavailableError("the realtime clock was stepped while chronyd was asked");
  }
  const Duration half_width = RoundedUp(bound) + Duration(1);
  Reading reading;
  reading.before = BaseTime(exchange.raw_before.nanoseconds());
  reading.after = BaseTime(exchange.raw_after.nanoseconds());
  // At the moment of the answer CLOCK_REALTIME was somewhere between the two times read.
  reading.interval = {exchange.realtime_before + Nearest(correction) - half_width,
                      exchange.realtime_after + Nearest(correction) + half_width};
  reading.updated = tracking.reference_time;
  reading.overdue = sources.overdue;
  ASSIGN_OR_RETURN(reading.drift_ppm, MeasuredDriftPpm(tracking));
  RETURN_IF_ERROR(SmearLeapSecond(static_cast<ChronyLeapStatus>(tracking.leap_status), &reading));
  reading.detail.reference = ChronyReferenceName(tracking);
  reading.detail.stratum = tracking.stratum;
  reading.detail.correction = Nearest(correction);
  reading.detail.root_dispersion = Nearest(dispersion);
  reading.detail.root_delay = Nearest(delay);
  reading.detail.reference_age =
      exchange.realtime_after + Nearest(correction) - tracking.reference_time;
  reading.detail.leap_status = LeapStatusName(tracking.leap_status);
  return reading;
}

ChronySource::ChronySource(runtime::World* world, ChronySourceOptions options)
    : world_(world), options_(std::move(options)) {
  CHECK(!options_.addresses.empty());
}

runtime::Task<absl::StatusOr<Reading>> ChronySource::Read() {
  std::vector<std::string> failures;
  for (const std::string& address : options_.addresses) {
    ChronyExchange exchange;
    const absl::StatusOr<ChronyTracking> tracking = co_await AskTracking(address, &exchange);
    if (!tracking.ok()) {
      failures.push_back(std::string(tracking.status().message()));
      continue;
    }
    // Check the sources first: their loss is the most useful error to show, whatever the tracking
    // reply says.
    CO_ASSIGN_OR_RETURN(const ChronySources sources, co_await AskSources(address));
    co_return ReadingFromTracking(*tracking, exchange, sources);
  }
  co_return absl::NotFoundError(absl::StrCat("chronyd is silent: ", absl::StrJoin(failures, "; ")));
}

runtime::Task<absl::StatusOr<ChronyTracking>> ChronySource::AskTracking(std::string address,
                                                                        ChronyExchange* exchange) {
  runtime::Clocks& clocks = world_->clocks();
  const uint32_t sequence = ++sequence_;
  std::string request = EncodeTrackingRequest(sequence);
  exchange->raw_before = clocks.Raw();
  exchange->realtime_before = clocks.Realtime();
  const MonotonicTime sent = clocks.Raw();
  absl::StatusOr<std::string> answer = co_await world_->datagrams().Exchange(
      std::move(address), std::move(request), options_.answer_timeout);
  const MonotonicTime received = clocks.Raw();
  exchange->realtime_after = clocks.Realtime();
  exchange->raw_after = clocks.Raw();
  exchange->margins = (sent - exchange->raw_before) + (exchange->raw_after - received);
  CO_RETURN_IF_ERROR(answer.status());
  co_return DecodeTrackingReply(*answer, sequence);
}

runtime::Task<absl::StatusOr<std::string>> ChronySource::Ask(std::string address,
                                                             std::string request) {
  absl::StatusOr<std::string> answer = co_await world_->datagrams().Exchange(
      std::move(address), std::move(request), options_.answer_timeout);
  if (answer.ok()) co_return answer;
  co_return absl::UnavailableError(absl::StrCat("chronyd is silent: ", answer.status().message()));
}

runtime::Task<absl::StatusOr<ChronySources>> ChronySource::AskSources(std::string address) {
  const uint32_t count_sequence = ++sequence_;
  CO_ASSIGN_OR_RETURN(const std::string count_answer,
                      co_await Ask(address, EncodeSourceCountRequest(count_sequence)));
  CO_ASSIGN_OR_RETURN(const uint32_t count, DecodeSourceCountReply(count_answer, count_sequence));
  ChronySources sources;
  bool selected = false;
  for (uint32_t index = 0; index < std::min(count, kSourcesMax); ++index) {
    const uint32_t sequence = ++sequence_;
    CO_ASSIGN_OR_RETURN(const std::string answer,
                        co_await Ask(address, EncodeSourceRequest(sequence, index)));
    const absl::StatusOr<ChronySourceReport> source = DecodeSourceReply(answer, sequence);
    if (absl::IsNotFound(source.status())) break;  // The source has just been removed.
    CO_RETURN_IF_ERROR(source.status());
    if (source->state == ChronySourceReport::kSelected && source->reachability != 0) {
      selected = true;
      sources.overdue = Overdue(*source);
    }
    if (source->state == ChronySourceReport::kCombined) ++sources.combined;
  }
  if (selected) co_return sources;
  co_return absl::UnavailableError(
      count == 0 ? "chronyd has no sources"
                 : absl::StrCat("none of chronyd's ", count, " sources is reachable and selected"));
}

}  // namespace truetime
