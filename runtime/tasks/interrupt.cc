#include "runtime/tasks/interrupt.h"

#include <utility>

#include "runtime/tasks/cancel_scope.h"
#include "runtime/tasks/pacer.h"

namespace runtime {
namespace {

using internal::running_scope;
using internal::Sharing;

constinit thread_local Pacer* thread_pacer = nullptr;
constinit thread_local Sharing block_sharing = Sharing::kAsScope;

bool RunningTaskCancelled() { return running_scope != nullptr && running_scope->cancelled(); }

}  // namespace

Pacer::Pacer() : outer_(std::exchange(thread_pacer, this)) {}

Pacer::~Pacer() { thread_pacer = outer_; }

bool Pacer::Interrupted() { return RunningTaskCancelled(); }

absl::Status Pacer::Reason() { return running_scope->reason(); }

bool Interrupted() {
  return thread_pacer != nullptr ? thread_pacer->Interrupted() : RunningTaskCancelled();
}

absl::Status InterruptReason() {
  return thread_pacer != nullptr ? thread_pacer->Reason() : running_scope->reason();
}

bool IsSelfContained() {
  if (block_sharing != Sharing::kAsScope) return block_sharing == Sharing::kNothing;
  return running_scope != nullptr && running_scope->self_contained();
}

void ReturnToLoop() {
  if (thread_pacer != nullptr) thread_pacer->ReturnToLoop();
}

SelfContained::SelfContained() : outer_(std::exchange(block_sharing, Sharing::kNothing)) {}

SelfContained::~SelfContained() {
  block_sharing = outer_;
  if (!IsSelfContained()) ReturnToLoop();
}

void SelfContained::LeaveLoop() const {
  if (thread_pacer != nullptr) thread_pacer->LeaveLoop();
}

OnLoop::OnLoop() : outer_(std::exchange(block_sharing, Sharing::kLoopState)) { ReturnToLoop(); }

OnLoop::~OnLoop() { block_sharing = outer_; }

}  // namespace runtime
