// RowAddresses: the values of ctid for postgres_fdw, which reads them as PostgreSQL's type tid.
//
// A key does not fit into a tid, so the session numbers the rows whose ctid it has computed. A row
// with other values gets another number, so an update makes its old address match nothing.
//
// Guarantee:   until Clear(), the same row with the same values has the same address. So a replay
//              finds the addresses that the client has seen. No address is given out twice.
// Owner:       a SessionState, which clears it between transactions.
// Concurrency: only the session's running statement uses it.
#ifndef SQL_ENGINE_EXPRESSION_ROW_ADDRESSES_H_
#define SQL_ENGINE_EXPRESSION_ROW_ADDRESSES_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/types/datum.h"

namespace sql {

// Whether ctid and EXPLAIN have the forms for postgres_fdw. They never do inside a trigger.
// `session` may be null.
bool ServesPostgresFdw(const SessionFacts* session);

class RowAddresses {
 public:
  // Returns a text such as "(0,1)". Fails with 54000 if the addresses take too much memory.
  absl::StatusOr<std::string> AddressOf(const Row& key, uint64_t hash_of_values);
  // Returns an empty row for an unknown address. Fails with 22P02 if the text is no tid.
  absl::StatusOr<Row> KeyAt(absl::string_view address) const;

  void Clear() {
    if (rows_.empty()) return;
    const uint64_t next = first_ + rows_.size();
    *this = {};
    first_ = next;
  }

 private:
  std::map<std::string, uint64_t> numbers_;  // By the encoded key and hash.
  std::vector<const std::string*> rows_;     // The keys of `numbers_`, from the number `first_` on.
  uint64_t first_ = 0;
  size_t bytes_ = 0;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_ROW_ADDRESSES_H_
