// PatientSockets: holds back the events of sockets that can wait while their loop has other work.
//
// So hundreds of clients with new requests cannot delay the few that are in a transaction.
//
// Order:       first in, first out. A socket has one place in the queue, for all its events.
// Owner:       a Loop, under its mutex.
#ifndef RUNTIME_REAL_THREADS_PATIENT_SOCKETS_H_
#define RUNTIME_REAL_THREADS_PATIENT_SOCKETS_H_

#include <cstdint>
#include <deque>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"

namespace real {

// What epoll has reported for a socket. It fits one word, so posting it needs no allocation.
struct SocketEvent {
  uint64_t watch : 48;
  uint64_t bits : 16;
};

class PatientSockets {
 public:
  // Events that are already queued keep their place.
  void Set(uint64_t watch, bool patient) {
    if (patient) {
      patient_.insert(watch);
    } else {
      patient_.erase(watch);
    }
  }

  // Returns false, and does nothing, if the socket is not patient.
  bool Queue(uint64_t watch, uint32_t bits) {
    if (!patient_.contains(watch)) return false;
    const auto [queued, is_new] = bits_.try_emplace(watch, 0);
    queued->second |= bits;
    if (is_new) order_.push_back(watch);
    return true;
  }

  bool has_events() const { return !order_.empty(); }
  // Requires has_events().
  SocketEvent Take() {
    const uint64_t watch = order_.front();
    order_.pop_front();
    return {.watch = watch, .bits = bits_.extract(watch).mapped()};
  }

 private:
  absl::flat_hash_set<uint64_t> patient_;
  std::deque<uint64_t> order_;
  absl::flat_hash_map<uint64_t, uint32_t> bits_;  // The events of the watches in `order_`.
};

}  // namespace real

#endif  // RUNTIME_REAL_THREADS_PATIENT_SOCKETS_H_
