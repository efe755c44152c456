#include "txn/kernel/load_meter.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <functional>

#include "absl/strings/str_cat.h"

namespace txn {

using runtime::MonotonicTime;
using storage::Key;

namespace {

// The time constant of the moving averages.
constexpr double kMemorySeconds = 10;
// The minimum time between updates of the averages. A shorter one would measure noise.
constexpr double kLookSeconds = 0.2;
constexpr double kSamplesPerSecond = 16;
// Fewer samples than this give no reliable median.
constexpr size_t kSamplesMin = 32;
// A split must leave at least this share of the load on each side.
constexpr double kShareMin = 0.2;
// The minimum share among the newer half of the samples, which is noisier.
constexpr double kNewestShareMin = 0.1;
// The weight that an average has accumulated after kMemorySeconds.
const double kSettled = 1 - std::exp(-1.0);

double Seconds(runtime::Duration length) { return std::chrono::duration<double>(length).count(); }

}  // namespace

// A linear congruential sequence (Knuth's MMIX): good enough to spread samples, and cheap.
uint64_t LoadMeter::Draw(uint64_t below) {
  drawn_ = drawn_ * 6364136223846793005u + 1442695040888963407u;
  return (drawn_ >> 33) % below;
}

void LoadMeter::Sample(const Key& key) {
  // The interval is random because requests may follow a periodic pattern.
  next_sample_ = requests_ + 1 + Draw(2 * stride_ - 1);
  if (samples_.size() < kSamplesMax) {
    samples_.push_back({key, requests_});
  } else {
    samples_[Draw(kSamplesMax)] = {key, requests_};
  }
}

void LoadMeter::Restart() {
  looked_at_ = MonotonicTime::Min();
  request_rate_ = write_rate_ = Rate();
  stride_ = 1;
  next_sample_ = requests_ + 1;
  samples_.clear();
}

bool LoadMeter::settled() const { return request_rate_.known() >= kSettled; }

void LoadMeter::Rate::Add(uint64_t count, double seconds) {
  const double weight = 1 - std::exp(-seconds / kMemorySeconds);
  sum_ += weight * (static_cast<double>(count) / seconds - sum_);
  known_ += weight * (1 - known_);
}

void LoadMeter::Look(MonotonicTime now) {
  if (looked_at_ == MonotonicTime::Min()) {
    looked_at_ = now;
    requests_then_ = requests_;
    writes_then_ = writes_;
    return;
  }
  const double seconds = Seconds(now - looked_at_);
  if (seconds < kLookSeconds) return;
  const uint64_t counted = requests_ - requests_then_;
  request_rate_.Add(counted, seconds);
  write_rate_.Add(writes_ - writes_then_, seconds);
  requests_then_ = requests_;
  writes_then_ = writes_;
  looked_at_ = now;
  const double recent = static_cast<double>(counted) / seconds;
  stride_ = std::max<uint64_t>(1, static_cast<uint64_t>(recent / kSamplesPerSecond));
  next_sample_ = std::min(next_sample_, requests_ + 2 * stride_);
}

LoadMeter::Halves LoadMeter::FindHalves() const {
  Halves halves;
  if (samples_.size() < kSamplesMin) return halves;
  std::vector<Key> keys;
  for (const Taken& taken : samples_) keys.push_back(taken.key);
  std::sort(keys.begin(), keys.end());
  const size_t count = keys.size();
  size_t best = 0;
  size_t hottest = 0;
  for (size_t begin = 0; begin < count;) {
    size_t end = begin + 1;
    while (end < count && keys[end] == keys[begin]) ++end;
    // Consider a split before this key. The first key never wins: its lower half is empty.
    if (std::min(begin, count - begin) > std::min(best, count - best)) best = begin;
    if (end - begin > hottest) {
      hottest = end - begin;
      halves.hottest = keys[begin];
    }
    begin = end;
  }
  const auto share = [count](size_t some) {
    return static_cast<double>(some) / static_cast<double>(count);
  };
  halves.hottest_share = share(hottest);
  if (share(std::min(best, count - best)) < kShareMin) {
    halves.why_not =
        absl::StrCat(std::lround(100 * halves.hottest_share),
                     " % of its requests are for one key, so a split would not spread the load");
  } else if (!PartsTheNewest(keys[best])) {
    halves.why_not = "its requests move along the keys, and would soon be on one side of a cut";
  } else {
    halves.at = keys[best];
    for (size_t part = 1; part < 8; ++part) halves.eighths.push_back(keys[part * count / 8]);
  }
  return halves;
}

// Detects sequential writes: their newest keys all fall on one side, so a split would not help.
bool LoadMeter::PartsTheNewest(const Key& at) const {
  std::vector<Taken> newest = samples_;
  const auto middle = newest.begin() + static_cast<ptrdiff_t>(newest.size() / 2);
  std::ranges::nth_element(newest, middle, std::greater(), &Taken::request);
  newest.erase(middle, newest.end());
  const auto below =
      std::ranges::count_if(newest, [&at](const Taken& taken) { return taken.key < at; });
  const auto least = std::min<double>(
      static_cast<double>(below), static_cast<double>(newest.size()) - static_cast<double>(below));
  return least >= kNewestShareMin * static_cast<double>(newest.size());
}

}  // namespace txn
