// The table of a transaction's shortcuts, each of which can be turned off by its name.
//
// A shortcut saves a round trip or a wait. It changes no result of a transaction that commits. Each
// is a class in shortcuts/, and has a rule in docs/internals/protocol.md.
#ifndef TXN_GATEWAY_SHORTCUTS_H_
#define TXN_GATEWAY_SHORTCUTS_H_

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

namespace txn {

enum class Shortcut : uint8_t {
  kForeseenLocks,  // TX-FORESEE
  kKeptRows,       // TX-LOCK-LATER
  kParallelScans,  // TX-LOCKED-SNAPSHOT
  kPromisedReads,  // TX-PROMISED-READS
  kDeferredLocks,  // TX-DEFER
  kReadAhead,      // TX-READ-AHEAD
  kFollowCommits,  // TX-FOLLOW
};
// In the order of the enumeration.
inline constexpr auto kShortcutNames = std::to_array<std::string_view>(
    {"foreseen_locks", "kept_rows", "parallel_scans", "promised_reads", "deferred_locks",
     "read_ahead", "follow_commits"});
static_assert(kShortcutNames.size() == static_cast<size_t>(Shortcut::kFollowCommits) + 1);

class ShortcutSet {
 public:
  constexpr ShortcutSet() = default;
  // Takes one bit for each shortcut, from the lowest on.
  constexpr explicit ShortcutSet(uint64_t bits)
      : bits_(static_cast<uint8_t>(bits % (1U << kShortcutNames.size()))) {}
  static constexpr ShortcutSet All() { return ShortcutSet(UINT64_MAX); }
  // Reads names that are separated by commas, or "all". Returns nullopt if one is unknown.
  static std::optional<ShortcutSet> Parse(std::string_view names);

  bool Has(Shortcut shortcut) const { return (bits_ & BitOf(shortcut)) != 0; }
  void Add(Shortcut shortcut) { bits_ |= BitOf(shortcut); }
  friend bool operator==(ShortcutSet, ShortcutSet) = default;

 private:
  static uint8_t BitOf(Shortcut shortcut) {
    return static_cast<uint8_t>(1U << static_cast<int>(shortcut));
  }

  uint8_t bits_ = 0;
};

}  // namespace txn

#endif  // TXN_GATEWAY_SHORTCUTS_H_
