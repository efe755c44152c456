// AdmissionQueue: decides when the new transactions that wait on one loop start, or are refused.
//
// Order:       a class goes on while the node has room for it and no higher class waits. Its roles
//              take turns, and each role's transactions go in order of arrival.
// Rate:        the effect of a transaction shows only after a while. So a class admits one more at
//              each tick with room, and half as many after each tick without.
// Progress:    a class without room still admits one transaction in each kStallMax.
// Refusal:     a transaction is refused when it has waited for its patience. From then on, until
//              its role's queue is empty, a new one is refused at once if it would wait more than
//              half as long.
// Bounds:      a session has at most one entry.
// Concurrency: a pure kernel. A Gate drives it.
#ifndef RUNTIME_ADMISSION_KERNEL_ADMISSION_QUEUE_H_
#define RUNTIME_ADMISSION_KERNEL_ADMISSION_QUEUE_H_

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "runtime/admission/kernel/priority.h"
#include "runtime/base/time.h"

namespace runtime {

class AdmissionQueue {
 public:
  static constexpr Duration kTickEvery = std::chrono::milliseconds(1);
  static constexpr ByPriority<Duration> kStallMax{
      {std::chrono::milliseconds(10), std::chrono::milliseconds(250), std::chrono::seconds(1)}};

  using Ticket = uint64_t;
  struct Request {
    Priority priority = Priority::kShort;
    std::string role = {};
    Duration patience = Duration::max();
  };
  // These tickets have left the queue.
  struct Decisions {
    std::vector<Ticket> admitted;
    std::vector<Ticket> refused;
  };

  // Whether a transaction of this class or a higher one waits.
  bool HasWaiters(Priority priority) const;

  // Returns nullopt if the request is refused.
  std::optional<Ticket> Add(Request request, MonotonicTime now);
  // Does nothing if the ticket has left the queue.
  void Remove(Ticket ticket);
  // Call it after each kTickEvery while the queue has entries. `stall_min` lengthens kStallMax.
  Decisions Tick(const ByPriority<bool>& has_room, MonotonicTime now, Duration stall_min = {});

 private:
  struct Entry {
    Request request;
    MonotonicTime since;
  };
  // The waiting transactions of one role in one class. It ends when none is left.
  struct Flow {
    std::set<Ticket> tickets = {};
    Duration longest_wait{};
    // The flow's recent rate: `admitted` transactions have started since `counted_since`.
    MonotonicTime counted_since;
    int64_t admitted = 0;
  };
  struct Lane {
    std::map<std::string, Flow> flows;  // By role.
    std::string last_role;
    MonotonicTime stalled_since;
    int64_t per_tick = 0;
  };

  Ticket AdmitNext(Lane* lane, MonotonicTime now);
  void EndWait(Ticket ticket, MonotonicTime now);

  ByPriority<Lane> lanes_;
  std::map<Ticket, Entry> entries_;
  std::set<std::pair<MonotonicTime, Ticket>> deadlines_;
  Ticket last_ticket_ = 0;
};

}  // namespace runtime

#endif  // RUNTIME_ADMISSION_KERNEL_ADMISSION_QUEUE_H_
