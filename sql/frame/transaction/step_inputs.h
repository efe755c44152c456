// StepInputs: supplies what a statement takes from outside its transaction, and supplies the same
// again when the statement is repeated (TX-REPLAY): the clock, random numbers, row ids, and the
// results of calls that no rollback undoes, such as nextval() and pg_advisory_lock().
//
// Finished:    a step that the client has seen must make the same calls as before, and draw as many
//              random numbers. The calls return their old results and have no further effect.
// Unfinished:  a step that was aborted draws the same sequence values again, so it leaves no gaps.
//              It makes its other calls anew.
// Concurrency: only the session's running statement uses it, which may compute beside the loop.
#ifndef SQL_FRAME_TRANSACTION_STEP_INPUTS_H_
#define SQL_FRAME_TRANSACTION_STEP_INPUTS_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/random.h"
#include "sql/frame/results/traced_results.h"
#include "sql/types/datum.h"

namespace sql {

class StepInputs {
 public:
  struct Call {
    enum class Kind : uint8_t { kNextValue, kSetValue, kOther };
    Kind kind = Kind::kOther;
    std::string text = {};  // The function and its arguments.
    // The key of a sequence's counter. Each attempt that creates the sequence has its own.
    std::string counter = {};
    absl::StatusOr<Datum> result = Datum();
  };

  // The inputs of one step.
  struct Record {
    std::unique_ptr<runtime::Random> random = {};  // The stream before the step's first draw.
    std::vector<int64_t> clock = {};
    std::vector<int64_t> row_ids = {};
    std::vector<Call> calls = {};
    std::string obstacle = {};  // If not empty, why the finished step cannot be repeated.

    size_t bytes() const;
  };

  explicit StepInputs(const runtime::Random& random) : random_(random) {}

  // Outside of these two, all inputs are new and nothing is recorded.
  void Begin(Record* record, bool finished);
  // Returns the digest of what the step has done besides its results and writes.
  Digest End();
  // Whether the running step is the repetition of a finished one.
  bool repeating() const { return run_.finished; }

  runtime::Random& random();
  // Makes the rest of the step draw random numbers that no other attempt has drawn.
  void UseFreshRandom() { run_.fresh_random = true; }
  // Each returns the recorded value if there is one, and otherwise records and returns `fresh`.
  int64_t Clock(int64_t fresh);
  int64_t RowId(int64_t fresh);

  // Returns nullopt if the caller must make the call, and then pass it to Note() with its result.
  std::optional<absl::StatusOr<Datum>> Recall(const Call& call);
  absl::StatusOr<Datum> Note(Call call);
  // Announces a call that can be neither skipped nor made twice. Fails in a repetition.
  absl::Status NoteUnrepeatable(absl::string_view function);
  // Announces a change of the session's state, which a repetition must make too.
  void NoteEffect(const Row& description);

 private:
  struct Run {
    Record* record = nullptr;
    bool finished = false;
    bool fresh_random = false;
    runtime::Random* random = nullptr;  // Null until the first draw.
    size_t clock = 0;                   // The positions in the record's lists.
    size_t row_ids = 0;
    size_t calls = 0;
    Digest effects = {};
  };

  absl::Status Diverge();

  runtime::Random random_;
  const uint64_t fresh_seed_ = random_.Next();
  std::unique_ptr<runtime::Random> fresh_random_;
  std::unique_ptr<runtime::Random> repeated_random_;
  Run run_;
};

}  // namespace sql

#endif  // SQL_FRAME_TRANSACTION_STEP_INPUTS_H_
