// LargeObjectCalls: runs lo_open(), loread() and their relatives in one transaction, and keeps its
// open descriptors.
//
// Concurrency: the session's loop. Overlapping calls, as in a parallel rewrite, run in turn.
#ifndef SQL_ENGINE_FRAME_TRANSACTION_LARGE_OBJECT_CALLS_H_
#define SQL_ENGINE_FRAME_TRANSACTION_LARGE_OBJECT_CALLS_H_

#include <cstdint>
#include <map>
#include <string>

#include "runtime/tasks/event.h"
#include "sql/engine/exec/transaction_part.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/frame/transaction/large_object.h"

namespace sql {

class LargeObjectCalls : public TransactionPart {
 public:
  struct Call {
    const Function* function;
    Row arguments;  // None is null.
    const SessionFacts* session;
    RowAccess* present = nullptr;  // In a read of the past, it reads today's owner and privileges.

    int64_t integer(size_t argument) const { return arguments[argument].integer(); }
  };
  using Result = runtime::Task<absl::StatusOr<Datum>>;
  using Method = Result (LargeObjectCalls::*)(const Call* call);

  // `rows` must outlive this object.
  explicit LargeObjectCalls(RowAccess* rows) : rows_(*rows) {}

  // Runs one of the methods below when it is the call's turn.
  Result Run(Method method, const Call* call);

  // The first argument of these is an OID. For Create(), 0 chooses an unused one.
  Result CreateAny(const Call* call);
  Result Create(const Call* call);
  Result Get(const Call* call);
  Result Put(const Call* call);
  Result Unlink(const Call* call);
  Result Open(const Call* call);
  // The first argument of these is a descriptor.
  Result Close(const Call* call);
  Result Read(const Call* call);
  Result Write(const Call* call);
  Result Truncate(const Call* call);
  Result Seek(const Call* call);
  Result Tell(const Call* call);

  // A rollback closes the descriptors that were opened after its savepoint.
  Saved Save() override { return opened_; }
  void RollBackTo(const Saved& saved) override;

 private:
  struct Descriptor {
    int64_t oid = 0;
    bool writable = false;
    uint64_t serial = 0;  // The value of `opened_` before it was opened.
    int64_t position = 0;
  };

  LargeObject Object(int64_t oid) const { return {&rows_, database_, oid}; }
  Result CreateWith(int64_t oid, std::string contents, const SessionFacts* session);
  // Fails with 42501 unless the user may read the call's object, or write it, or owns it.
  enum class Use : uint8_t { kRead, kWrite, kOwn };
  runtime::Task<absl::Status> Authorize(const Call* call, Use use) const;
  // Calls do not overlap, so the descriptor stays valid during the call.
  absl::StatusOr<Descriptor*> DescriptorOf(const Call& call);

  RowAccess& rows_;
  TableId database_;
  std::map<int64_t, Descriptor> descriptors_;
  uint64_t opened_ = 0;
  bool busy_ = false;
  runtime::Event call_ended_;
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_TRANSACTION_LARGE_OBJECT_CALLS_H_
