// LargeObject: a sparse file of bytes, stored as rows under the id of its database.
//
//   header:  key [database, 1, oid]         value: the size, and the head if it has an owner
//   page:    key [database, 2, oid, page]   value: up to 8 KiB; missing bytes are zeros
//
// Every operation locks the header first, so a writer excludes other transactions from the object.
#ifndef SQL_ENGINE_FRAME_TRANSACTION_LARGE_OBJECT_H_
#define SQL_ENGINE_FRAME_TRANSACTION_LARGE_OBJECT_H_

#include <cstdint>
#include <functional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/tasks/task.h"
#include "sql/engine/catalog/objects/object.h"
#include "sql/engine/exec/row_access.h"

namespace sql {

class LargeObject {
 public:
  static constexpr int64_t kBytesMax = int64_t{INT32_MAX} * 2048;  // As in PostgreSQL: 4 TB.

  // `rows` must outlive this object.
  LargeObject(RowAccess* rows, TableId database, int64_t oid)
      : rows_(*rows), database_(database), oid_(oid) {}

  // Calls `visit` with the head of each large object of the database.
  static runtime::Task<absl::Status> List(RowAccess* rows, TableId database,
                                          std::function<void(const Object&)> visit);

  // Returns false if the object exists already. `owner` is 0 for the built-in owner.
  runtime::Task<absl::StatusOr<bool>> Create(ObjectId owner) const;

  // These fail with 42704 if the object does not exist, and with 22023 for an invalid offset.
  runtime::Task<absl::StatusOr<int64_t>> Size() const;
  // The head has the owner and the privileges.
  runtime::Task<absl::StatusOr<Object>> Head(RowLock lock = RowLock::kShared) const;
  runtime::Task<absl::Status> SetHead(const Object* head) const;
  // Stops at the end of the object.
  runtime::Task<absl::StatusOr<std::string>> Read(int64_t offset, int64_t length) const;
  runtime::Task<absl::Status> Write(int64_t offset, std::string bytes) const;
  runtime::Task<absl::Status> Resize(int64_t size) const;
  runtime::Task<absl::Status> Unlink() const;

  static absl::Status CheckOffset(int64_t offset);

 private:
  struct Header {
    int64_t size = 0;
    std::string head = {};  // Its record. Empty if it has only the defaults.
  };

  static absl::StatusOr<Header> DecodeHeader(absl::string_view value);
  absl::StatusOr<Object> HeadIn(const Header& header) const;
  runtime::Task<absl::StatusOr<Header>> ReadHeader(RowLock lock) const;
  txn::Key HeaderKey() const;
  // Returns the key of the page that contains the byte at `offset`.
  txn::Key PageKey(int64_t offset) const;
  absl::Status PutHeader(const Header& header) const;

  RowAccess& rows_;
  const TableId database_;
  const int64_t oid_;
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_TRANSACTION_LARGE_OBJECT_H_
