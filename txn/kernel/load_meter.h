// LoadMeter: counts a shard's requests. On demand it also samples whole transactions, so that the
// shard master can split the shard where it cuts few of them.
//
// Cost:        Count() only adds, unless somebody has asked for samples in the last half
//              minute. It then copies about 800 keys a second, at any rate of requests.
// Decay:       rates are moving averages. A new sample replaces the oldest.
// Start:       the meter restarts when the leader or the range changes. Averages are unbiased from
//              the second Look() on, and have little noise once settled() is true.
// Concurrency: one loop. Deterministic: the caller passes the time.
#ifndef TXN_KERNEL_LOAD_METER_H_
#define TXN_KERNEL_LOAD_METER_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/types/span.h"
#include "runtime/base/time.h"
#include "runtime/metrics/metrics.h"
#include "storage/key_range.h"
#include "txn/kernel/load_sample.h"
#include "txn/kernel/lock.h"
#include "txn/kernel/transaction_id.h"

namespace txn {

class LoadMeter {
 public:
  // The meter also adds its requests to `total`, if there is one.
  explicit LoadMeter(runtime::Counter* total = nullptr) : total_(total) {}

  // Counts a request for each lock.
  void Count(const TransactionId& id, absl::Span<const Lock> locks) {
    CountRequests(locks.size());
    if (stride_ != 0) Sample(id, locks);
  }
  // Counts a request for each range of a read without locks.
  void Count(absl::Span<const KeyRange> ranges, runtime::NodeId client = {}) {
    CountRequests(ranges.size());
    if (stride_ != 0) Sample(ranges, client);
  }
  // Counts an applied command.
  void CountWrite(size_t bytes) {
    ++writes_;
    bytes_written_ += bytes;
  }

  // Counts the rows of a staged part once they are installed. A file is much smaller than its rows.
  void CountInstalled(size_t bytes) { bytes_written_ += bytes; }

  // Discards the request statistics, because this replica's workload has changed.
  void Restart();
  // Folds the counts since the last call into the averages. Call it periodically.
  void Look(runtime::MonotonicTime now);
  // Whether the meter has run long enough for the averages to be reliable.
  bool settled() const;
  // Rates per second, as of the last Look().
  double requests() const { return request_rate_.value(); }
  double writes() const { return write_rate_.value(); }
  // The total since the meter was created.
  uint64_t bytes_written() const { return bytes_written_; }

  // Returns the samples, the oldest first. The meter collects them from the first call on.
  std::vector<LoadSample> AskForSamples(runtime::MonotonicTime now);

 private:
  // An exponential moving average, corrected for its start-up bias.
  class Rate {
   public:
    void Add(uint64_t count, double seconds);
    double value() const { return known_ > 0 ? sum_ / known_ : 0; }
    double known() const { return known_; }

   private:
    double sum_ = 0;
    double known_ = 0;  // The total weight of the observations, from 0 to 1.
  };
  struct Taken {
    TransactionId id;
    LoadSample sample;
  };

  void CountRequests(size_t count) {
    requests_ += count;
    if (total_ != nullptr) total_->Add(static_cast<double>(count));
  }
  void Sample(const TransactionId& id, absl::Span<const Lock> locks);
  void Sample(absl::Span<const KeyRange> ranges, runtime::NodeId client);
  LoadSample* BeginSample(const TransactionId& id);
  void AddTouch(const KeyRange& range, bool writes, LoadSample* sample);
  void StopSampling();

  runtime::Counter* total_;
  uint64_t requests_ = 0;
  uint64_t writes_ = 0;
  uint64_t bytes_written_ = 0;

  uint64_t stride_ = 0;  // One in so many transactions is sampled, or none. A power of two.
  runtime::MonotonicTime asked_at_ = runtime::MonotonicTime::Min();
  std::vector<Taken> samples_;
  size_t touches_ = 0;  // The sum over all samples.

  runtime::MonotonicTime looked_at_ = runtime::MonotonicTime::Min();
  uint64_t requests_then_ = 0;
  uint64_t writes_then_ = 0;
  Rate request_rate_;
  Rate write_rate_;
};

}  // namespace txn

#endif  // TXN_KERNEL_LOAD_METER_H_
