// LoadMeter: counts a shard's requests and samples their keys, to find the split key that would
// halve the load.
//
// Cost:        Count() is two additions, and occasionally copies the key. The sampling interval
//              follows the request rate, so samples per second stay about constant.
// Decay:       rates are moving averages. A new sample replaces a random old one, so samples decay
//              exponentially, with a half-life of about ten seconds.
// Start:       the meter restarts when the leader or the range changes. Averages are unbiased from
//              the second Look() on, and have little noise once settled() is true.
// Concurrency: one loop. Deterministic: the caller passes the time, and the meter has its own
//              random sequence.
#ifndef TXN_KERNEL_LOAD_METER_H_
#define TXN_KERNEL_LOAD_METER_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "runtime/base/time.h"
#include "storage/key_range.h"

namespace txn {

class LoadMeter {
 public:
  // Counts a request whose first key is `key`.
  void Count(const storage::Key& key) {
    ++requests_;
    if (requests_ >= next_sample_) Sample(key);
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

  struct Halves {
    storage::Key at = {};  // The split key, or empty if there is no good one.
    // If `at` is set, the seven keys that divide the load into eighths.
    std::vector<storage::Key> eighths = {};
    // A sentence on why there is no split key. Empty if there are too few samples.
    std::string why_not = {};
    // The most requested key, and its share of the requests.
    storage::Key hottest = {};
    double hottest_share = 0;
  };
  Halves FindHalves() const;

 private:
  static constexpr size_t kSamplesMax = 256;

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
    storage::Key key;
    uint64_t request;  // The request's sequence number.
  };

  // Whether the newer half of the samples also has enough keys on each side of `at`.
  bool PartsTheNewest(const storage::Key& at) const;
  void Sample(const storage::Key& key);
  uint64_t Draw(uint64_t below);

  uint64_t requests_ = 0;
  uint64_t writes_ = 0;
  uint64_t bytes_written_ = 0;
  uint64_t next_sample_ = 1;  // The sequence number of the next request to sample.
  uint64_t stride_ = 1;       // Requests between two samples, on average.
  std::vector<Taken> samples_;
  uint64_t drawn_ = 1;

  runtime::MonotonicTime looked_at_ = runtime::MonotonicTime::Min();
  uint64_t requests_then_ = 0;
  uint64_t writes_then_ = 0;
  Rate request_rate_;
  Rate write_rate_;
};

}  // namespace txn

#endif  // TXN_KERNEL_LOAD_METER_H_
