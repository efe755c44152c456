// LargeObjectCalls: runs lo_open(), loread() and their relatives in one transaction, and keeps its
// open descriptors.
//
// Concurrency: the session's loop. Overlapping calls, as in a parallel rewrite, run in turn.
#ifndef SQL_FRAME_TRANSACTION_LARGE_OBJECT_CALLS_H_
#define SQL_FRAME_TRANSACTION_LARGE_OBJECT_CALLS_H_

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "runtime/event.h"
#include "sql/expression/evaluate.h"
#include "sql/frame/transaction/large_object.h"

namespace sql {

bool UsesLargeObjects(std::string_view function);
bool WritesLargeObjects(std::string_view function);

class LargeObjectCalls {
 public:
  // `rows` must outlive this object.
  explicit LargeObjectCalls(RowAccess* rows) : rows_(*rows) {}

  // No argument is null.
  runtime::Task<absl::StatusOr<Datum>> Call(std::string name, Row arguments,
                                            const SessionFacts* session);

  // A rollback closes the descriptors that were opened after its savepoint.
  uint64_t Save() const { return opened_; }
  void RollBackTo(uint64_t mark);

 private:
  struct Descriptor {
    int64_t oid = 0;
    bool writable = false;
    uint64_t serial = 0;  // The value of `opened_` before it was opened.
    int64_t position = 0;
  };

  LargeObject Object(int64_t oid) const { return {&rows_, database_, oid}; }
  runtime::Task<absl::StatusOr<Datum>> Dispatch(std::string name, Row arguments,
                                                runtime::Random* random);
  // Chooses an unused OID if `oid` is 0.
  runtime::Task<absl::StatusOr<Datum>> Create(int64_t oid, std::string contents,
                                              runtime::Random* random);
  runtime::Task<absl::StatusOr<Datum>> Open(int64_t oid, int64_t mode);
  runtime::Task<absl::StatusOr<Datum>> CallOnDescriptor(std::string name, Row arguments);
  runtime::Task<absl::Status> Seek(Descriptor* descriptor, int64_t offset, int64_t whence);

  RowAccess& rows_;
  TableId database_;
  std::map<int64_t, Descriptor> descriptors_;
  uint64_t opened_ = 0;
  bool busy_ = false;
  runtime::Event call_ended_;
};

}  // namespace sql

#endif  // SQL_FRAME_TRANSACTION_LARGE_OBJECT_CALLS_H_
