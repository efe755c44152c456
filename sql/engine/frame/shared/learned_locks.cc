#include "sql/engine/frame/shared/learned_locks.h"

#include <algorithm>
#include <set>

#include "absl/strings/ascii.h"

namespace sql {

namespace {

constexpr uint64_t kCreditMask = 0xff;
constexpr int kCreditMax = 64;
constexpr size_t kSlotsPerKind = 4;

int CreditIn(uint64_t slot) { return static_cast<int>(slot & kCreditMask); }
bool HoldsKind(uint64_t slot, StatementKind kind) {
  return (slot & ~kCreditMask) == static_cast<uint64_t>(kind);
}
uint64_t SlotValue(StatementKind kind, int credit) {
  return static_cast<uint64_t>(kind) | static_cast<uint64_t>(std::clamp(credit, 0, kCreditMax));
}

bool ContinuesWord(char c) {
  return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '_';
}

// Returns the end of the constant, parameter or comment that starts at `at`, or else `at`. This is
// far quicker than the real scanner, and a mistake only divides or joins two kinds.
size_t SkipVaryingText(absl::string_view text, size_t at) {
  const auto after = [&](absl::string_view end, size_t from) {
    return std::min(text.find(end, from), text.size() - end.size()) + end.size();
  };
  const char c = text[at];
  if (c == '\'') return after("'", at + 1);
  if (c == '/' && text.substr(at, 2) == "/*") return after("*/", at + 2);
  if (c == '-' && text.substr(at, 2) == "--") return after("\n", at + 2);
  // Without commas and signs, lists of any length and negative numbers are of one kind.
  if (c == ',' || c == '-' || absl::ascii_isspace(static_cast<unsigned char>(c))) return at + 1;
  const bool is_number = c == '$' || absl::ascii_isdigit(static_cast<unsigned char>(c));
  if (!is_number || (at > 0 && ContinuesWord(text[at - 1]))) return at;
  size_t end = at + 1;
  while (end < text.size() && (ContinuesWord(text[end]) || text[end] == '.')) ++end;
  return end;
}

}  // namespace

StatementKind KindOfStatement(absl::string_view text, absl::string_view database) {
  uint64_t hash = 0xcbf29ce484222325;  // FNV-1a, which is the same in every process.
  const auto add = [&hash](char c) {
    hash = (hash ^ static_cast<unsigned char>(c)) * 0x100000001b3;
  };
  std::ranges::for_each(database, add);
  for (size_t at = 0; at < text.size();) {
    const size_t end = SkipVaryingText(text, at);
    if (end == at) add(text[at]);
    at = std::max(end, at + 1);
  }
  return StatementKind{hash & ~kCreditMask};
}

size_t LearnedLocks::SlotFor(StatementKind kind) const {
  const size_t first = (static_cast<uint64_t>(kind) >> 16) % kSlots / kSlotsPerKind * kSlotsPerKind;
  const auto worth = [](uint64_t slot) { return slot == 0 ? -1 : CreditIn(slot); };
  size_t cheapest = first;
  for (size_t i = first; i < first + kSlotsPerKind; ++i) {
    if (HoldsKind(slots_[i], kind)) return i;
    if (worth(slots_[i]) < worth(slots_[cheapest])) cheapest = i;
  }
  return cheapest;
}

bool LearnedLocks::IsLearned(StatementKind kind) const {
  const uint64_t slot = slots_[SlotFor(kind)];
  return HoldsKind(slot, kind) && CreditIn(slot) > 0;
}

bool LearnedLocks::Blame(StatementKind kind) {
  std::atomic<uint64_t>& slot = slots_[SlotFor(kind)];
  const uint64_t before = slot;
  const bool suspected = HoldsKind(before, kind);
  slot = SlotValue(kind, suspected ? kCreditMax : 0);
  if (suspected) used_ = true;
  return suspected && CreditIn(before) == 0;
}

void LearnedLocks::Adopt(StatementKind kind) {
  if (IsLearned(kind) || CreditIn(static_cast<uint64_t>(kind)) != 0) return;
  slots_[SlotFor(kind)] = SlotValue(kind, kCreditMax / 2);
  used_ = true;
}

std::set<StatementKind> LearnedLocks::Learned() const {
  std::set<StatementKind> kinds;
  if (empty()) return kinds;
  for (const std::atomic<uint64_t>& each : slots_) {
    const uint64_t slot = each;
    if (CreditIn(slot) > 0) kinds.insert(StatementKind{slot & ~kCreditMask});
  }
  return kinds;
}

void LearnedLocks::Report(StatementKind kind, Use use) {
  std::atomic<uint64_t>& slot = slots_[SlotFor(kind)];
  const uint64_t before = slot;
  if (!HoldsKind(before, kind) || CreditIn(before) == 0) return;
  // A kind stays learned while one block in five writes.
  const int change = use == Use::kWritten ? 4 : use == Use::kNotWritten ? -1 : -kCreditMax / 4;
  const uint64_t after = SlotValue(kind, CreditIn(before) + change);
  if (after != before) slot = after;
}

}  // namespace sql
