// LoadMeter: counts what is asked of a shard, and keeps a few of the keys, so that it is known where the shard
// would have to be cut for each half to have half of the requests.
//
// Cost:        Count() is two additions; one request in many copies its key. How many is set by the rate, so that
//              about as many keys are taken in each second whatever the load.
// Forgetting:  the rate is a moving average. A new key takes the place of one drawn at random, so what is kept
//              becomes old exponentially: half of it is newer than about ten seconds.
// Beginning:   with each lead and each new range it counts anew. Averages are right from the second look on, and
//              chance has little part in them when it is settled().
// Concurrency: one loop. It is told the time, and draws from a sequence of its own: the same calls, the same answers.
#ifndef TXN_KERNEL_LOAD_METER_H_
#define TXN_KERNEL_LOAD_METER_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "runtime/time.h"
#include "storage/key_range.h"

namespace txn {

class LoadMeter {
 public:
  // A request that begins with this key.
  void Count(const storage::Key& key) {
    ++requests_;
    if (requests_ >= next_sample_) Sample(key);
  }
  // A command that was applied.
  void CountWrite(size_t bytes) {
    ++writes_;
    bytes_written_ += bytes;
  }

  // Forgets what it knows of requests: from now on others are asked for here.
  void Restart();
  // Takes what was counted since the last time into the averages. To be called now and then.
  void Look(runtime::MonotonicTime now);
  // Whether it has looked for so long that the averages can be built on.
  bool settled() const;
  // A second, as of the last Look().
  double requests() const { return request_rate_.value(); }
  double writes() const { return write_rate_.value(); }
  // Since the meter is there.
  uint64_t bytes_written() const { return bytes_written_; }

  struct Halves {
    storage::Key at = {};  // The upper half begins here; empty: there is no such key.
    std::vector<storage::Key> eighths = {};  // With it: where the seven upper eighths begin.
    std::string why_not = {};                // One sentence then. Empty: too little is known.
    // The key that is asked for most, and its share of the requests.
    storage::Key hottest = {};
    double hottest_share = 0;
  };
  Halves FindHalves() const;

 private:
  static constexpr size_t kSamplesMax = 256;

  // A moving average that gives each moment its share also while it is young.
  class Rate {
   public:
    void Add(uint64_t count, double seconds);
    double value() const { return known_ > 0 ? sum_ / known_ : 0; }
    double known() const { return known_; }

   private:
    double sum_ = 0;
    double known_ = 0;  // How much of the whole memory is filled.
  };
  struct Taken {
    storage::Key key;
    uint64_t request;  // Its number.
  };

  // Whether of the newest requests, too, some are on each side.
  bool PartsTheNewest(const storage::Key& at) const;
  void Sample(const storage::Key& key);
  uint64_t Draw(uint64_t below);

  uint64_t requests_ = 0;
  uint64_t writes_ = 0;
  uint64_t bytes_written_ = 0;
  uint64_t next_sample_ = 1;  // At this number of requests.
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
