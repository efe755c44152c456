#include "sql/engine/exec/group/frame_aggregate.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstdint>
#include <limits>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/exec/step.h"
#include "sql/engine/types/error.h"

namespace sql {
namespace {

// Returns the largest power of two of which `value` is a multiple. It must be finite and not 0.
double LowestBitOf(double value) {
  constexpr int kDigits = std::numeric_limits<double>::digits;
  int exponent = 0;
  const auto digits =
      static_cast<uint64_t>(std::ldexp(std::frexp(std::abs(value), &exponent), kDigits));
  return std::ldexp(1.0, exponent - kDigits + std::countr_zero(digits));
}

}  // namespace

FrameAggregate::FrameAggregate(const WindowCallPlan* call, const RowStore* rows,
                               const ExecutionContext* context)
    : call_(*call),
      context_(*context),
      rows_(rows),
      lost_rows_(rows),
      transition_(TransitionForWindow(*call->function)),
      accumulator_(call->function->accumulate()),
      memory_(context) {
  using Shape = syntax::WindowFrame;
  const bool excludes = call->frame.exclusion != Shape::Exclusion::kNone;
  const bool loses_rows = excludes || call->frame.start != Shape::Bound::kUnbounded;
  if (!loses_rows || waits() || accumulator_->saved_values() == 0) return;
  while (queues_.size() < (excludes ? frame_.size() : 1))
    queues_.emplace_back(rows, context->memory);
}

absl::Status FrameAggregate::AddArguments(Row* row) const {
  bool passes = true;
  if (call_.filter != nullptr) {
    ASSIGN_OR_RETURN(passes, Holds(*call_.filter, On(&context_, row)));
  }
  row->reserve(row->size() + call_.arguments.size() + 1);
  for (const ExpressionPtr& argument : call_.arguments) {
    ASSIGN_OR_RETURN(Datum value, passes ? Evaluate(*argument, On(&context_, row)) : Datum());
    row->push_back(std::move(value));
  }
  row->emplace_back(passes);
  return absl::OkStatus();
}

absl::Status FrameAggregate::Add(RowStore::Reader* rows, size_t position,
                                 Accumulator* accumulator) const {
  RETURN_IF_ERROR(runtime::CheckInterrupt());
  ASSIGN_OR_RETURN(const Row* const row, rows->Get(position));
  if (!row->back().boolean()) return absl::OkStatus();
  return accumulator->Add(ArgumentsIn(*row));
}

absl::Span<const Datum> FrameAggregate::ArgumentsIn(const Row& row) const {
  const size_t count = call_.arguments.size();
  return absl::MakeConstSpan(row).subspan(row.size() - 1 - count, count);
}

bool FrameAggregate::EntersState(const Row& row) const {
  return row.back().boolean() &&
         (!transition_->strict || std::ranges::none_of(ArgumentsIn(row), &Datum::is_null));
}

runtime::Task<absl::Status> FrameAggregate::RemoveRowsBefore(size_t begin) {
  for (size_t& first = (*added_)[0].begin; first < begin; ++first) {
    CO_RETURN_IF_ERROR(runtime::CheckInterrupt());
    CO_ASSIGN_OR_RETURN(const Row* const stored, lost_rows_.Get(first));
    if (!EntersState(*stored)) continue;
    if (--entered_ == 0) {
      state_.emplace(transition_);
      continue;
    }
    Evaluator inverse(*transition_->inverse, On(&context_, state_->Take(ArgumentsIn(*stored))));
    if (!inverse.Run()) co_await inverse.Finish();
    CO_ASSIGN_OR_RETURN(Datum value, inverse.TakeValue());
    if (value.is_null()) break;
    CO_RETURN_IF_ERROR(HoldMemory(value.bytes()));
    state_->Set(std::move(value));
  }
  co_return absl::OkStatus();
}

runtime::Task<absl::StatusOr<Datum>> FrameAggregate::AwaitValueAt(const WindowPlace* at) {
  if (added_ == at->frame) co_return state_->value();
  const bool moves = transition_->inverse != nullptr;
  if (moves && added_ && call_.frame.exclusion == syntax::WindowFrame::Exclusion::kNone &&
      at->frame[0].begin < (*added_)[0].end)
    CO_RETURN_IF_ERROR(co_await RemoveRowsBefore(at->frame[0].begin));
  const FrameRows missing = MissingRows(at->frame);
  for (const RowRange& range : missing) {
    for (size_t position = range.begin; position < range.end; ++position) {
      CO_RETURN_IF_ERROR(runtime::CheckInterrupt());
      CO_ASSIGN_OR_RETURN(const Row* const stored, rows_.Get(position));
      if (!EntersState(*stored)) continue;
      ++entered_;
      const Row* const row = state_->Take(ArgumentsIn(*stored));
      if (row == nullptr) continue;
      Evaluator next(*transition_->next, On(&context_, row));
      if (!next.Run()) co_await next.Finish();
      CO_ASSIGN_OR_RETURN(Datum value, next.TakeValue());
      if (moves && value.is_null())
        co_return SqlError("22004", "moving-aggregate transition function must not return null");
      CO_RETURN_IF_ERROR(HoldMemory(value.bytes()));
      state_->Set(std::move(value));
    }
  }
  co_return state_->value();
}

absl::StatusOr<Datum> FrameAggregate::ValueAt(const WindowPlace& at) {
  if (at.row == at.begin) {
    merges_ = !queues_.empty();
    floats_ = {.end = at.begin};
  } else if (at.frame == frame_) {
    return value_;
  }
  frame_ = at.frame;
  if (merges_ && accumulator_->rounds()) {
    ASSIGN_OR_RETURN(merges_, SumsAreExact(EndOfFrame(frame_)));
  }
  ASSIGN_OR_RETURN(value_, merges_ ? Merged(frame_) : Accumulated(frame_));
  return value_;
}

absl::StatusOr<bool> FrameAggregate::SumsAreExact(size_t end) {
  auto& [position, unit, total] = floats_;
  for (; position < end; ++position) {
    ASSIGN_OR_RETURN(const Row* const row, rows_.Get(position));
    const Datum& value = (*row)[row->size() - 2];
    if (value.is_null() || value.real() == 0 || !std::isfinite(value.real())) continue;
    unit = std::min(unit, LowestBitOf(value.real()));
    total += std::abs(value.real());
  }
  const int digits = call_.function->result.id == TypeId::kReal
                         ? std::numeric_limits<float>::digits
                         : std::numeric_limits<double>::digits;
  return total < std::ldexp(unit, digits) && total <= std::numeric_limits<float>::max();
}

FrameRows FrameAggregate::MissingRows(const FrameRows& frame) {
  const bool grows = added_ && call_.frame.exclusion == syntax::WindowFrame::Exclusion::kNone &&
                     (*added_)[0].begin == frame[0].begin;
  FrameRows missing = frame;
  if (grows) {
    missing[0].begin = (*added_)[0].end;
  } else if (waits()) {
    state_.emplace(transition_);
    entered_ = 0;
  } else {
    accumulator_ = call_.function->accumulate();
  }
  added_ = frame;
  return missing;
}

absl::Status FrameAggregate::HoldMemory(size_t bytes) {
  return bytes > memory_.held() ? memory_.Take(bytes - memory_.held()) : absl::OkStatus();
}

absl::StatusOr<Datum> FrameAggregate::Accumulated(const FrameRows& frame) {
  for (const RowRange& range : MissingRows(frame)) {
    for (size_t position = range.begin; position < range.end; ++position) {
      RETURN_IF_ERROR(Add(&rows_, position, accumulator_.get()));
      RETURN_IF_ERROR(HoldMemory(accumulator_->bytes()));
    }
  }
  return accumulator_->Finish();
}

absl::StatusOr<Datum> FrameAggregate::Merged(const FrameRows& frame) {
  const std::unique_ptr<Accumulator> whole = call_.function->accumulate();
  Row state;
  for (size_t part = 0; part < queues_.size(); ++part) {
    const RowRange range = frame[part];
    if (range.size() == 0) continue;
    Queue& queue = queues_[part];
    RETURN_IF_ERROR(Advance(range, &queue));
    if (range.begin < queue.middle) {
      ASSIGN_OR_RETURN(const Row* const front, queue.states.Get(queue.middle - range.begin - 1));
      RETURN_IF_ERROR(whole->Merge(*front));
    }
    state.clear();
    queue.back->Save(&state);
    RETURN_IF_ERROR(whole->Merge(state));
  }
  return whole->Finish();
}

absl::Status FrameAggregate::Advance(RowRange range, Queue* queue) const {
  if (queue->back == nullptr || range.begin > queue->middle) {
    // The front is used up. The rows of the back that are still in the range become the new front.
    queue->middle = queue->end = std::max(queue->end, range.begin);
    queue->back = call_.function->accumulate();
    queue->front.Clear();
    queue->states.Reset();
    const std::unique_ptr<Accumulator> suffix = call_.function->accumulate();
    for (size_t position = queue->middle; position-- > range.begin;) {
      RETURN_IF_ERROR(Add(&queue->rows, position, suffix.get()));
      Row state;
      suffix->Save(&state);
      RETURN_IF_ERROR(queue->front.Add(std::move(state)));
    }
  }
  for (; queue->end < range.end; ++queue->end)
    RETURN_IF_ERROR(Add(&queue->rows, queue->end, queue->back.get()));
  return absl::OkStatus();
}

}  // namespace sql
