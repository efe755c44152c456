// The form in which a COPY keeps the rows that it has received: pages of many encoded rows.
//
// A row is encoded like the value of a stored row. Any thread may write or read a page.
#ifndef SQL_ENGINE_COMMANDS_COPY_COPY_PAGES_H_
#define SQL_ENGINE_COMMANDS_COPY_COPY_PAGES_H_

#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/engine/types/datum.h"
#include "sql/engine/types/type.h"
#include "storage/coding.h"

namespace sql {

class CopyPageWriter {
 public:
  // `types` must outlive this object.
  explicit CopyPageWriter(const std::vector<Type>* types) : types_(*types) {}

  void Add(const Row& row);
  // The page is empty only if it has no rows.
  std::string Take() { return std::move(page_); }

 private:
  const std::vector<Type>& types_;
  std::string page_;
  std::string row_;
};

// Takes the next row of a page that was written with these types.
absl::StatusOr<Row> TakeCopiedRow(const std::vector<Type>& types, storage::Decoder* page);

}  // namespace sql

#endif  // SQL_ENGINE_COMMANDS_COPY_COPY_PAGES_H_
