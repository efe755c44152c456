#include "truetime/chrony_source.h"

#include <leveldb/env.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cmath>
#include <memory>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/check.h"
#include "runtime/base/format.h"
#include "runtime/base/status_macros.h"
#include "runtime/metrics/log.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/blocking.h"
#include "runtime/world/clocks.h"
#include "runtime/world/datagrams.h"
#include "truetime/kernel/leap_smear.h"

namespace truetime {

namespace {

// The limit on the number of sources queried, above that of any realistic configuration.
constexpr uint32_t kSourcesMax = 64;

// The limit on chronyd's values. A wider bound is useless, and a sum of three cannot overflow.
constexpr double kSecondsMax = 1e6;

// The least exact of the usual reference clocks is that of a virtual machine's host. Google aims at
// 1 ms for it, and Azure's guide gives no figure. An aim is no bound, so this is ten times as much.
constexpr Duration kAssumedReferenceError = std::chrono::milliseconds(10);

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

// Returns UNAVAILABLE unless a reachable source is selected.
absl::StatusOr<ChronySources> SummariseSources(const std::vector<ChronySourceReport>& reports) {
  ChronySources sources;
  bool selected = false;
  for (const ChronySourceReport& source : reports) {
    if (source.state == ChronySourceReport::kSelected && source.reachability != 0) {
      selected = true;
      sources.overdue = Overdue(source);
    }
    if (source.state == ChronySourceReport::kCombined) ++sources.combined;
  }
  if (selected) return sources;
  if (reports.empty()) return absl::UnavailableError("chronyd has no sources");
  return absl::UnavailableError(
      absl::StrCat("none of chronyd's ", reports.size(), " sources is reachable and selected"));
}

// Both replies count, because the selection can change between them.
bool UsesReferenceClock(const ChronyTracking& tracking,
                        const std::vector<ChronySourceReport>& reports) {
  if (tracking.reference_address.empty() && CheckSynchronised(tracking).ok()) return true;
  return std::ranges::any_of(reports, [](const ChronySourceReport& source) {
    return source.reference_clock && (source.state == ChronySourceReport::kSelected ||
                                      source.state == ChronySourceReport::kCombined);
  });
}

// Blocks. A failure has no fallback, because a device in trouble may be worse than any default.
absl::StatusOr<Duration> ReadDeviceBound(leveldb::Env* files, const std::string& path) {
  leveldb::SequentialFile* opened = nullptr;
  leveldb::Status read = files->NewSequentialFile(path, &opened);
  const std::unique_ptr<leveldb::SequentialFile> file(opened);
  std::array<char, 32> buffer{};
  leveldb::Slice text;
  if (read.ok()) read = file->Read(buffer.size(), &text, buffer.data());
  if (!read.ok()) {
    return absl::FailedPreconditionError(
        absl::StrCat("the file of --refclock-error cannot be read (", read.ToString(), ")"));
  }
  uint32_t nanoseconds = 0;
  if (text.size() == buffer.size() || !absl::SimpleAtoi(text.ToString(), &nanoseconds) ||
      nanoseconds == 0) {
    return absl::FailedPreconditionError(
        absl::StrCat("the file of --refclock-error, ", path,
                     ", must hold a number of nanoseconds from 1 to 4294967295"));
  }
  return Duration(nanoseconds);
}

// Whether the last sample of `source` usually stays the same for a second, and ages on the second.
bool ShowsSeconds(const ChronySourceReport& source) {
  return !source.reference_clock && source.poll >= 2 && source.reachability != 0 &&
         source.seconds_since_sample < kSecondsMax;
}

Timestamp NextWholeSecond(Timestamp time) {
  constexpr int64_t kBillion = 1'000'000'000;
  return Timestamp((time.nanoseconds() / kBillion + 1) * kBillion);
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
  // The weights of the average add up to 1, so the error of reference clocks counts once.
  const Duration half_width = RoundedUp(bound) + sources.reference_error + Duration(1);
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
    CO_ASSIGN_OR_RETURN(const auto reports, co_await AskSources(address));
    CO_ASSIGN_OR_RETURN(ChronySources sources, SummariseSources(reports));
    Duration error{0};
    if (UsesReferenceClock(*tracking, reports)) {
      CO_ASSIGN_OR_RETURN(error, co_await FindReferenceError());
    }
    sources.reference_error = HoldReferenceError(error, tracking->reference_time);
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

runtime::Task<absl::StatusOr<std::vector<ChronySourceReport>>> ChronySource::AskSources(
    std::string address) {
  const uint32_t sequence = ++sequence_;
  CO_ASSIGN_OR_RETURN(const std::string answer,
                      co_await Ask(address, EncodeSourceCountRequest(sequence)));
  CO_ASSIGN_OR_RETURN(const uint32_t count, DecodeSourceCountReply(answer, sequence));
  std::vector<ChronySourceReport> reports;
  for (uint32_t index = 0; index < std::min(count, kSourcesMax); ++index) {
    absl::StatusOr<ChronySourceReport> source = co_await AskSource(address, index);
    if (absl::IsNotFound(source.status())) break;  // The source has just been removed.
    CO_RETURN_IF_ERROR(source.status());
    reports.push_back(*std::move(source));
  }
  co_return reports;
}

runtime::Task<absl::StatusOr<ChronySourceReport>> ChronySource::AskSource(std::string address,
                                                                          uint32_t index) {
  const uint32_t sequence = ++sequence_;
  CO_ASSIGN_OR_RETURN(const std::string answer,
                      co_await Ask(std::move(address), EncodeSourceRequest(sequence, index)));
  co_return DecodeSourceReply(answer, sequence);
}

runtime::Task<absl::StatusOr<Duration>> ChronySource::FindReferenceError() {
  const ReferenceError& error = options_.reference_error;
  if (error.stated.has_value()) co_return *error.stated;
  if (error.file.has_value()) {
    co_return co_await runtime::RunBlocking(
        &world_->blocking(),
        [files = &world_->files(), path = *error.file] { return ReadDeviceBound(files, path); });
  }
  if (warning_.empty()) {
    warning_ = absl::StrCat("chronyd follows a reference clock whose own error is unknown, so ",
                            runtime::FormatDuration(kAssumedReferenceError),
                            " is added to epsilon: state the error with --refclock-error.");
    world_->log().Write(runtime::Severity::kWarning, "truetime.refclock", {{"why", warning_}});
  }
  co_return kAssumedReferenceError;
}

// The estimate rests on past samples, so it keeps an error after the device's bound has fallen or
// the clock has left the selection. An error therefore counts until the end of the next period.
Duration ChronySource::HoldReferenceError(Duration error, Timestamp updated) {
  // chronyd keeps 64 samples of a source, and takes one a second from Amazon's device.
  constexpr Duration kPeriodMin = std::chrono::seconds(64);
  const MonotonicTime now = world_->clocks().Raw();
  if (now - held_.began >= kPeriodMin && updated != held_.updated) {
    held_ = {.began = now, .updated = updated, .previous = held_.current};
  }
  held_.current = std::max(held_.current, error);
  return std::max(held_.current, held_.previous);
}

runtime::Task<absl::Status> ChronySource::CheckSameClock() {
  const std::string& address = options_.addresses.front();
  if (address.starts_with('/')) co_return absl::OkStatus();
  // Read() reports a chronyd that does not answer.
  if (!(co_await ReadsAnotherClock(address)).value_or(false)) co_return absl::OkStatus();
  co_return absl::FailedPreconditionError(
      absl::StrCat("the chronyd at ", address,
                   " reads another clock than this machine's, so its bound does not hold here: use "
                   "the chronyd of this host"));
}

// No reply has chronyd's present time. But the age of an NTP sample grows just when a second of
// that time begins, so it cannot grow between the start and the end of one of our seconds
// (docs/internals/proofs.md).
runtime::Task<absl::StatusOr<bool>> ChronySource::ReadsAnotherClock(std::string address) {
  constexpr int kRounds = 6;
  constexpr Duration kTimerSlack = std::chrono::microseconds(300);
  CO_ASSIGN_OR_RETURN(const auto reports, co_await AskSources(address));
  const auto found = std::ranges::find_if(reports, ShowsSeconds);
  if (found == reports.end()) co_return false;
  const auto index = static_cast<uint32_t>(found - reports.begin());
  CO_ASSIGN_OR_RETURN(TimedReport last, co_await AskTimedReport(address, index));
  Timestamp end = NextWholeSecond(last.at.earliest);
  Duration slack = kTimerSlack;
  int aged = 0;
  for (int round = 0; round < kRounds; ++round) {
    const Duration rest = std::min<Duration>(end - last.at.earliest, std::chrono::seconds(1));
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(rest + kTimerSlack));
    CO_ASSIGN_OR_RETURN(const TimedReport first, co_await AskTimedReport(address, index));
    end = NextWholeSecond(first.at.earliest);
    const Duration took = first.at.latest - first.at.earliest;
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(end - first.at.latest - took - slack));
    CO_ASSIGN_OR_RETURN(last, co_await AskTimedReport(address, index));
    if (last.at.latest >= end || last.source.address != first.source.address) {
      slack *= 4;
      continue;
    }
    const int64_t growth =
        int64_t{last.source.seconds_since_sample} - first.source.seconds_since_sample;
    if (growth == 0) co_return false;
    // Once is no proof: an update of the clock can move the sample's time across a whole second.
    if (growth == 1 && ++aged == 2) co_return true;
  }
  co_return false;
}

runtime::Task<absl::StatusOr<ChronySource::TimedReport>> ChronySource::AskTimedReport(
    std::string address, uint32_t index) {
  ChronyExchange first;
  ChronyExchange last;
  CO_ASSIGN_OR_RETURN(const ChronyTracking before, co_await AskTracking(address, &first));
  CO_ASSIGN_OR_RETURN(ChronySourceReport source, co_await AskSource(address, index));
  CO_ASSIGN_OR_RETURN(const ChronyTracking after, co_await AskTracking(address, &last));
  const double least = before.correction.value - before.correction.rounding;
  const double most = after.correction.value + after.correction.rounding;
  if (std::max(std::abs(least), std::abs(most)) <= kSecondsMax) {
    const Interval at = {first.realtime_before + Nearest(least),
                         last.realtime_after + Nearest(most)};
    if (at.valid()) co_return TimedReport{std::move(source), at};
  }
  co_return absl::UnavailableError("chronyd's time makes no sense");
}

}  // namespace truetime
