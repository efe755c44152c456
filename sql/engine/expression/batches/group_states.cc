#include "sql/engine/expression/batches/group_states.h"

#include <utility>
#include <variant>
#include <vector>

#include "runtime/tasks/interrupt.h"

namespace sql {
namespace {

// Serves any aggregate. Each state is an allocation of its own.
class SeparateStates final : public GroupStates {
 public:
  explicit SeparateStates(const Function* of) : GroupStates(of) {}

 private:
  using State = std::unique_ptr<Accumulator>;

  size_t AddState() override {
    return sizeof(State) + states_.emplace_back(aggregate().accumulate())->bytes();
  }
  Accumulator& StateOf(size_t group) override { return *states_[group]; }
  size_t Free(size_t group) override { return std::exchange(states_[group], nullptr)->bytes(); }

  std::vector<State> states_;
};

}  // namespace

std::unique_ptr<GroupStates> GroupStates::Of(const Function* aggregate) {
  const AggregateBody body = std::get<AggregateBody>(aggregate->body);
  for (const PackedStatesEntry& entry : PackedAggregates()) {
    if (entry.body == body) return entry.make(aggregate);
  }
  return std::make_unique<SeparateStates>(aggregate);
}

void GroupStates::Grow(size_t groups) {
  for (; size_ < groups; ++size_) bytes_ += AddState();
}

template <typename Change>
auto GroupStates::Counted(size_t group, const Change& change) {
  Accumulator& state = StateOf(group);
  const size_t before = state.bytes();
  auto result = change(&state);
  bytes_ = bytes_ - before + state.bytes();
  return result;
}

void GroupStates::Preview(size_t group, absl::Span<const Datum> arguments) {
  Counted(group, [arguments](Accumulator* state) {
    state->Preview(arguments);
    return true;
  });
}

absl::Status GroupStates::Add(size_t group, absl::Span<const Datum> arguments) {
  return Counted(group, [arguments](Accumulator* state) { return state->Add(arguments); });
}

absl::Status GroupStates::Merge(size_t group, absl::Span<const Datum> values) {
  return Counted(group, [values](Accumulator* state) { return state->Merge(values); });
}

absl::StatusOr<Datum> GroupStates::Finish(size_t group) {
  absl::StatusOr<Datum> result = Counted(group, [](Accumulator* state) { return state->Finish(); });
  bytes_ -= Free(group);
  return result;
}

absl::Status GroupStates::FinishAll(RowNumbers groups, ColumnBuilder* results) {
  for (const uint32_t group : groups) {
    const absl::StatusOr<Datum> result = Finish(group);
    if (!result.ok()) return result.status();
    results->Add(*result);
  }
  return absl::OkStatus();
}

AddedRows GroupStates::AddAll(ColumnSpan arguments, size_t rows, ColumnView<uint32_t> groups) {
  Row values(arguments.size());
  for (size_t row = 0; row < rows; ++row) {
    if (runtime::Interrupted()) return {row, runtime::InterruptReason()};
    for (size_t i = 0; i < values.size(); ++i) values[i] = arguments[i]->At(row);
    if (absl::Status added = Add(groups[row], values); !added.ok()) return {row, std::move(added)};
  }
  return {rows};
}

}  // namespace sql
