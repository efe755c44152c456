// StrongId: an integer with a distinct type, so that a NodeId cannot be passed as a slot.
//
//   using NodeId = StrongId<struct NodeIdTag, uint32_t>;
//
// Ids are ordered, hashable and printable. They have no arithmetic.
#ifndef RUNTIME_BASE_STRONG_ID_H_
#define RUNTIME_BASE_STRONG_ID_H_

#include <compare>
#include <cstdint>
#include <ostream>

namespace runtime {

template <typename Tag, typename Rep>
class StrongId {
 public:
  constexpr StrongId() = default;
  constexpr explicit StrongId(Rep value) : value_(value) {}

  constexpr Rep value() const { return value_; }

  friend constexpr auto operator<=>(StrongId, StrongId) = default;

  template <typename H>
  friend H AbslHashValue(H state, StrongId id) {
    return H::combine(std::move(state), id.value_);
  }
  friend std::ostream& operator<<(std::ostream& out, StrongId id) { return out << +id.value_; }

 private:
  Rep value_ = 0;
};

// Identifies a node of the cluster. No node has id 0, which stands for external clients.
using NodeId = StrongId<struct NodeIdTag, uint32_t>;

}  // namespace runtime

#endif  // RUNTIME_BASE_STRONG_ID_H_
