#include "sql/engine/frame/transaction/block_log.h"

#include <algorithm>
#include <ranges>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/admission/memory_gauge.h"
#include "sql/engine/exec/spill/memory_budget.h"

namespace sql {

// A statement that runs in a loop shares its syntax tree and its plan with the earlier runs.
size_t BlockLog::BytesOfStatement(const BoundStatement& statement) const {
  constexpr size_t kTreeBytesPerTextByte = 16;  // An estimate.
  const size_t text = std::ranges::count(recent_trees_, statement.parsed.get()) > 0
                          ? 0
                          : statement.parsed->statement().text.size();
  const WrittenText* const written = statement.written.get();
  const size_t literals =
      written == nullptr ? 0 : 2 * written->text.size() + BytesOf(written->literals.values);
  return sizeof(statement) + BytesOf(statement.parameters) + literals +
         kTreeBytesPerTextByte * text;
}

bool BlockLog::Reserve(size_t bytes) {
  constexpr size_t kBytesMaxIfFull = 256 << 10;
  if (bytes <= kBytesMax && bytes_ + bytes > kBytesMaxIfFull &&
      runtime::LastMemoryPressure() >= runtime::MemoryPressure::kFull) {
    Drop("the node is short of memory");
  } else if (bytes <= kBytesMax && bytes_ + bytes + sizeof(LoggedStep) <= kBytesMax) {
    bytes_ += bytes + sizeof(LoggedStep);
    if (steps_.empty()) steps_.reserve(8);
  } else {
    Drop(absl::StrCat("its statements and their data take more than ", kBytesMax >> 20, " MB"));
  }
  return !obstacle_;
}

void BlockLog::Add(LoggedStep&& step, size_t result_bytes) {
  if (result_bytes > result_bytes_left()) {
    Drop(absl::StrCat("its results exceed ", kResultBytesMax >> 20, " MB"));
  }
  if (!step.inputs.obstacle.empty()) Drop(step.inputs.obstacle);
  const BoundStatement* const statement = step.step.statement;
  if (obstacle_ || !Reserve(step.step.bytes + step.inputs.bytes() +
                            (statement != nullptr ? BytesOfStatement(*statement) : 0))) {
    return;
  }
  result_bytes_ += result_bytes;
  if (unhashed_bytes_ + step.outcome.bytes() > kUnhashedBytesMax) {
    step.outcome.Shrink();
  } else {
    unhashed_bytes_ += step.outcome.bytes();
  }
  if (statement != nullptr) {
    recent_trees_[steps_.size() % recent_trees_.size()] = statement->parsed.get();
    if (step.statement == nullptr) step.statement = SharedCopyOf(*statement);
    step.step.statement = step.statement.get();
  }
  steps_.push_back(std::move(step));
}

void BlockLog::Add(BlockAction action) {
  if (!obstacle_ && Reserve(0)) steps_.push_back({.action = std::move(action)});
}

void BlockLog::Drop(std::string obstacle) {
  if (obstacle_) return;
  obstacle_ = std::move(obstacle);
  steps_ = std::vector<LoggedStep>();
}

void BlockLog::Clear() {
  // A list that grows moves all its steps, so a session keeps the room for an ordinary block.
  constexpr size_t kKeptStepsMax = 64;
  std::vector<LoggedStep> room = std::move(steps_);
  room.clear();
  *this = {};
  if (room.capacity() <= kKeptStepsMax) steps_ = std::move(room);
}

std::vector<BlockStep::PutBack> BlockLog::Rewind() const {
  std::vector<BlockStep::PutBack> taken;
  for (const LoggedStep& logged : steps_) {
    if (logged.step.rewind) taken.push_back(logged.step.rewind());
    if (logged.action.rewind) logged.action.rewind();
  }
  return taken;
}

void BlockLog::NoteRollBack(size_t first, LoggedStep::Fate fate) {
  for (size_t i = first; i < steps_.size(); ++i) steps_[i].fate = std::max(steps_[i].fate, fate);
}

void BlockLog::ForEachRead(const LoggedStep* next,
                           const std::function<void(LoggedStep* read, bool written)>& visit) {
  std::set<TableId> written;
  if (next != nullptr && next->writes) written.insert(next->tables.begin(), next->tables.end());
  const auto is_written = [&written](TableId table) { return written.contains(table); };
  for (LoggedStep& step : std::views::reverse(steps_)) {
    if (step.writes) {
      written.insert(step.tables.begin(), step.tables.end());
    } else if (!step.tables.empty()) {
      visit(&step, std::ranges::any_of(step.tables, is_written));
    }
  }
}

}  // namespace sql
