#include "txn/kernel/load_meter.h"

#include <algorithm>
#include <bit>
#include <chrono>
#include <cmath>

#include "runtime/base/mix_bits.h"

namespace txn {

using runtime::MonotonicTime;

namespace {

// The time constant of the moving averages.
constexpr double kMemorySeconds = 10;
// The minimum time between updates of the averages. A shorter one would measure noise.
constexpr double kLookSeconds = 0.2;
// The weight that an average has accumulated after kMemorySeconds.
const double kSettled = 1 - std::exp(-1.0);

constexpr runtime::Duration kSamplingLasts = std::chrono::seconds(30);
constexpr double kTouchesPerSecond = 800;
// The bounds of all samples, of one, and of a key. Any prefix of a key can be a boundary.
constexpr size_t kSamplesMax = 512;
constexpr size_t kTouchesMax = 8192;
constexpr size_t kSampleTouchesMax = 64;
constexpr size_t kSampledKeyBytesMax = 128;

double Seconds(runtime::Duration length) { return std::chrono::duration<double>(length).count(); }

}  // namespace

void LoadMeter::Sample(const TransactionId& id, absl::Span<const Lock> locks) {
  // The choice depends only on the id, so that it holds for all requests of the transaction.
  if (locks.empty() ||
      runtime::MixBits(runtime::MixBits(id.sequence) + id.gateway.value()) % stride_ != 0)
    return;
  const auto known = std::find_if(samples_.rbegin(), samples_.rend(),
                                  [&id](const Taken& taken) { return taken.id == id; });
  LoadSample* const sample = known == samples_.rend() ? BeginSample(id) : &known->sample;
  for (const Lock& lock : locks) AddTouch(lock.range, lock.mode > LockMode::kShared, sample);
}

void LoadMeter::Sample(absl::Span<const KeyRange> ranges, runtime::NodeId client) {
  // Requests may follow a periodic pattern, which a sample must not.
  if (ranges.empty() || runtime::MixBits(requests_) % stride_ != 0) return;
  LoadSample* const sample = BeginSample({});
  *sample = {.client = client, .locks = false};
  for (const KeyRange& range : ranges) AddTouch(range, /*writes=*/false, sample);
}

LoadSample* LoadMeter::BeginSample(const TransactionId& id) {
  if (samples_.size() >= kSamplesMax || touches_ >= kTouchesMax) {
    // An eighth goes at once, so that the others seldom move.
    const auto kept = samples_.begin() + std::ssize(samples_) / 8;
    for (auto old = samples_.begin(); old != kept; ++old) touches_ -= old->sample.touches.size();
    samples_.erase(samples_.begin(), kept);
  }
  return &samples_.emplace_back(Taken{id, {.client = id.gateway}}).sample;
}

void LoadMeter::AddTouch(const KeyRange& range, bool writes, LoadSample* sample) {
  LoadSample::Touch touch{.key = range.start.substr(0, kSampledKeyBytesMax), .writes = writes};
  if (!IsPoint(range)) touch.end = range.end.substr(0, kSampledKeyBytesMax);
  for (LoadSample::Touch& known : sample->touches) {
    if (known.key != touch.key || known.end != touch.end) continue;
    known.writes |= writes;
    return;
  }
  if (sample->touches.size() == kSampleTouchesMax) return;
  sample->touches.push_back(std::move(touch));
  ++touches_;
}

void LoadMeter::StopSampling() {
  stride_ = 0;
  samples_ = std::vector<Taken>();
  touches_ = 0;
}

std::vector<LoadSample> LoadMeter::AskForSamples(MonotonicTime now) {
  asked_at_ = now;
  stride_ =
      std::bit_floor(std::max<uint64_t>(1, static_cast<uint64_t>(requests() / kTouchesPerSecond)));
  std::vector<LoadSample> samples;
  samples.reserve(samples_.size());
  for (const Taken& taken : samples_) samples.push_back(taken.sample);
  return samples;
}

void LoadMeter::Restart() {
  looked_at_ = MonotonicTime::Min();
  request_rate_ = write_rate_ = Rate();
  StopSampling();
}

bool LoadMeter::settled() const { return request_rate_.known() >= kSettled; }

void LoadMeter::Rate::Add(uint64_t count, double seconds) {
  const double weight = 1 - std::exp(-seconds / kMemorySeconds);
  sum_ += weight * (static_cast<double>(count) / seconds - sum_);
  known_ += weight * (1 - known_);
}

void LoadMeter::Look(MonotonicTime now) {
  if (stride_ != 0 && now - asked_at_ > kSamplingLasts) StopSampling();
  if (looked_at_ == MonotonicTime::Min()) {
    looked_at_ = now;
    requests_then_ = requests_;
    writes_then_ = writes_;
    return;
  }
  const double seconds = Seconds(now - looked_at_);
  if (seconds < kLookSeconds) return;
  request_rate_.Add(requests_ - requests_then_, seconds);
  write_rate_.Add(writes_ - writes_then_, seconds);
  requests_then_ = requests_;
  writes_then_ = writes_;
  looked_at_ = now;
}

}  // namespace txn
