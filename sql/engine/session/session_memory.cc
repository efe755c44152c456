#include "sql/engine/session/session_memory.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <string>
#include <utility>
#include <variant>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "runtime/tasks/done.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/coordination/held_locks.h"
#include "sql/engine/types/memory_error.h"

namespace sql {

using runtime::MemoryGauge;
using runtime::MemoryPressure;
using runtime::MemoryPurpose;
using runtime::Task;

namespace {

// What a scan or a load has in transit while memory is tight.
constexpr size_t kLargeWorkBytes = 16 << 20;
// After these times, the gauge shows what the work uses.
constexpr runtime::Duration kStatementSettlesAfter = std::chrono::milliseconds(500);
constexpr runtime::Duration kCommitSettlesAfter = std::chrono::seconds(5);
// A commit's writes are copied into its plan, its request, the log and the store's batch.
constexpr size_t kCopiesInCommit = 6;
// A statement is large if it allocates this much, even if it frees most of it.
constexpr size_t kLargeAllocationBytes = 2 << 20;
// A small statement may be charged for one reading of the gauge by chance, but not for this much.
constexpr size_t kOverdraftBytesMax = 512 << 10;
// Others may wait for the locks or the memory of an open transaction.
constexpr runtime::Duration kPatienceWithLocks = std::chrono::seconds(1);
// A statement that waits half way keeps what it has. So only this many wait if none can go on.
constexpr int kHalfwayWaitersMax = 16;

// Like the gauge, these serve all sessions of the process.
constinit std::atomic<int> halfway_waiters = 0;
constinit std::array<std::atomic<int64_t>, 1024> large_kinds = {};  // Fingerprints, by their hash.

std::atomic<int64_t>& SlotOfKind(int64_t kind) {
  return large_kinds[static_cast<uint64_t>(kind) % large_kinds.size()];
}

bool IsSessionOfClient(const SessionState& session) {
  return session.is_guest || !session.record.client_address.empty();
}

// Drivers send SET and SHOW when they connect, so a superuser needs them too.
bool NeedsNoMemory(const SessionState& session, const ParsedStatement& statement) {
  const syntax::Statement::Node& node = statement.statement().node;
  if (const auto* const control = std::get_if<syntax::TransactionControl>(&node))
    return control->kind != syntax::TransactionControl::Kind::kSavepoint;
  if (std::holds_alternative<syntax::Set>(node)) return !session.login.limited;
  return std::holds_alternative<syntax::CloseCursor>(node) ||
         std::holds_alternative<syntax::Deallocate>(node) ||
         std::holds_alternative<syntax::Discard>(node) ||
         std::holds_alternative<syntax::Show>(node) || IsOperatorAtWork(session, statement);
}

bool IsMemoryExhausted() {
  return runtime::LastMemoryPressure() >= MemoryPressure::kExhausted &&
         runtime::ReadMemoryPressure() >= MemoryPressure::kExhausted;
}

// Whether a large statement could go on if no other had a claim.
bool LargeWorkFits() {
  MemoryGauge* const gauge = MemoryGauge::Current();
  return gauge->Read() + kLargeWorkBytes <= gauge->marks().exhausted;
}

}  // namespace

bool IsOperatorAtWork(const SessionState& session, const ParsedStatement& statement) {
  if (session.login.limited) return false;
  const std::string text = absl::AsciiStrToLower(statement.fingerprint().text);
  return statement.may_name_monitoring_view() || absl::StrContains(text, "pg_cancel_backend") ||
         absl::StrContains(text, "pg_terminate_backend");
}

absl::Status CheckMemoryToKeep(const SessionState& session, const ParsedStatement* statement) {
  const bool is_refused = IsMemoryExhausted() && IsSessionOfClient(session) &&
                          (statement == nullptr || !NeedsNoMemory(session, *statement));
  return is_refused ? NodeOutOfMemory() : absl::OkStatus();
}

void SessionMemory::Open(runtime::CancelScope* scope) {
  if (MemoryGauge::Current() != nullptr && IsSessionOfClient(session_)) scope_ = scope;
}

void SessionMemory::Close(bool succeeded) {
  if (claim_.held() && succeeded && !is_large_ && statement_ != nullptr) {
    int64_t kind = statement_->fingerprint().id;
    SlotOfKind(kind).compare_exchange_strong(kind, 0);
  }
  if (running()) Stop();
  claim_.Release();
  scope_ = nullptr;
  statement_ = nullptr;
  is_large_ = false;
  has_claimed_.store(false, std::memory_order_relaxed);
  allocated_.store(0, std::memory_order_relaxed);
  overdrawn_.store(0, std::memory_order_relaxed);
}

Task<absl::Status> SessionMemory::Admit(const ParsedStatement* statement) {
  statement_ = statement;
  if (!runtime::IsMemoryTight() || scope_ == nullptr) return runtime::Done();
  const int64_t kind = statement->fingerprint().id;
  const bool was_large = kind != 0 && SlotOfKind(kind) == kind;
  if ((!was_large && !IsMemoryExhausted()) || NeedsNoMemory(session_, *statement))
    return runtime::Done();
  if (was_large)
    return Await(MemoryPurpose::kStatement, [this] { return TryAsLarge(); }, Patience());
  const bool holds_locks = session_.record.transaction.has_value() || !session_.locks.empty();
  return Await(
      MemoryPurpose::kStatement, [] { return !IsMemoryExhausted(); },
      holds_locks ? std::min(kPatienceWithLocks, Patience()) : Patience());
}

Task<absl::Status> SessionMemory::ClaimForLargeStatement() {
  if (has_claimed_ || MemoryGauge::Current() == nullptr) return runtime::Done();
  const runtime::OnLoop on_loop;
  if (scope_ == nullptr) return runtime::Done();
  NoteLarge();
  has_claimed_ = claim_.held() || IsExempt();
  return has_claimed_ ? runtime::Done() : AwaitInMidStatement();
}

Task<absl::Status> SessionMemory::AwaitInMidStatement() {
  ++halfway_waiters;
  const absl::Cleanup leave = [] { --halfway_waiters; };
  const std::function<bool()> has_room = [this] {
    // Another task of the statement may have got the claim.
    if (claim_.held() || TryAsLarge()) return true;
    if (halfway_waiters > kHalfwayWaitersMax && !LargeWorkFits()) Refuse().IgnoreError();
    return false;
  };
  co_return co_await Await(MemoryPurpose::kStatement, has_room, Patience());
}

Task<absl::Status> SessionMemory::ClaimForCommit(size_t written_bytes) {
  const runtime::OnLoop on_loop;
  if (scope_ == nullptr) return runtime::Done();
  claim_.Settle();
  const size_t bytes = std::min(kCopiesInCommit * written_bytes, kLargeWorkBytes);
  const std::function<bool()> has_room = [this, bytes] {
    return TryClaim(MemoryPurpose::kCommit, bytes, kCommitSettlesAfter);
  };
  return Await(MemoryPurpose::kCommit, has_room, Patience());
}

void SessionMemory::NoteAllocated(size_t bytes) {
  const size_t before = allocated_.fetch_add(bytes);
  const bool becomes_large =
      before < kLargeAllocationBytes && before + bytes >= kLargeAllocationBytes;
  const MemoryPressure pressure = runtime::LastMemoryPressure();
  const bool is_overdrawn =
      pressure == MemoryPressure::kCritical ||
      (pressure == MemoryPressure::kExhausted && (overdrawn_ += bytes) >= kOverdraftBytesMax);
  if (!becomes_large && !is_overdrawn) return;
  const runtime::OnLoop on_loop;
  if (scope_ == nullptr) return;
  if (becomes_large) NoteLarge();
  // Work without a statement only prepares one, or commits.
  if (is_overdrawn &&
      (session_.is_guest || (statement_ != nullptr && !NeedsNoMemory(session_, *statement_))))
    Refuse().IgnoreError();
}

bool SessionMemory::IsExempt() const {
  return statement_ != nullptr && IsOperatorAtWork(session_, *statement_);
}

// A guest's statement goes back to its own node, and waits there.
runtime::Duration SessionMemory::Patience() const {
  if (session_.is_guest) return {};
  return session_.settings.effects().queue_timeout.value_or(MemoryGauge::kPatience);
}

void SessionMemory::NoteLarge() {
  if (std::exchange(is_large_, true) || statement_ == nullptr) return;
  const int64_t kind = statement_->fingerprint().id;
  SlotOfKind(kind) = kind;
}

bool SessionMemory::TryAsLarge() {
  return TryClaim(MemoryPurpose::kStatement, kLargeWorkBytes, kStatementSettlesAfter);
}

bool SessionMemory::TryClaim(MemoryPurpose purpose, size_t bytes, runtime::Duration settles_after) {
  if (running()) Stop();
  if (!claim_.Try(MemoryGauge::Current(), purpose, bytes)) return false;
  runtime::Executor::Current().StartTimer(*this, runtime::Now() + settles_after);
  return true;
}

Task<absl::Status> SessionMemory::Await(MemoryPurpose purpose, std::function<bool()> has_room,
                                        runtime::Duration patience) {
  MemoryGauge* const gauge = MemoryGauge::Current();
  if (gauge->waiting(purpose) == 0 && has_room()) co_return absl::OkStatus();
  session_.record.wait = AdmissionWait::kQueue;
  const absl::Cleanup shown = [this] { session_.record.wait = AdmissionWait::kNone; };
  const runtime::MonotonicTime deadline = runtime::Now() + patience;
  const absl::Status waited = co_await gauge->Wait(purpose, std::move(has_room), deadline);
  co_return absl::IsResourceExhausted(waited) ? Refuse() : waited;
}

// The cancellation keeps an EXCEPTION block from catching the error and going on.
absl::Status SessionMemory::Refuse() {
  if (scope_ != nullptr) scope_->Cancel(NodeOutOfMemory());
  return NodeOutOfMemory();
}

}  // namespace sql
