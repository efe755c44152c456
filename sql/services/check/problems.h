// Problems: adds what a check finds to its report.
//
// Bounds:      the report lists 100 problems of an object, and 1,000 in all. For each object, one
//              more record counts the others. Long texts are cut.
// Owner:       one run of a job, on its loop. Nothing here waits.
#ifndef SQL_SERVICES_CHECK_PROBLEMS_H_
#define SQL_SERVICES_CHECK_PROBLEMS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "absl/status/status.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/types/datum.h"
#include "sql/services/check/check.pb.h"

namespace sql::check {

namespace pb = ::isochron::check;

inline constexpr char kJobKind[] = "check";

// Only `key` and `detail` may hold the values of rows.
struct Problem {
  std::string object;  // Such as "index orders_pkey".
  std::string key;
  std::string problem;
  std::string remedy;
  std::string detail = {};
  bool for_superusers = false;  // The values may be those of another table.
};

class Problems {
 public:
  // Both arguments outlive this object. `report` may have the problems of an earlier run.
  Problems(const Catalog* catalog, pb::Report* report);

  // `owner` is the object whose keys have the problem, or null for the system's rows.
  void Add(const Object* owner, const Problem& problem);
  // Includes those that are not listed.
  uint64_t count() const { return count_; }

 private:
  struct OfObject {
    size_t listed = 0;
    pb::Problem* rest = nullptr;
  };
  OfObject& Of(const pb::Problem& problem);

  const Catalog& catalog_;
  pb::Report& report_;
  std::map<std::tuple<std::string, std::string, std::string>, OfObject> objects_;
  uint64_t count_ = 0;
};

// Whether a row or a definition has caused the error, so that another try would fail too.
bool IsCausedByData(const absl::Status& error);

// These return a text like "(id)=(7)". `row` has all columns of the table.
std::string DescribeColumns(const Catalog& catalog, const Table& table, const Row& row,
                            const std::vector<size_t>& columns);
// It shows the primary key, or all columns if the table has none.
std::string DescribeRow(const Catalog& catalog, const Table& table, const Row& row);
// It shows the primary key, for a row of which only the key is known.
std::string DescribeKey(const Catalog& catalog, const Table& table, const std::string& key);
// Returns the bytes of a key that cannot be decoded, in hex.
std::string DescribeBytes(const std::string& key);

}  // namespace sql::check

#endif  // SQL_SERVICES_CHECK_PROBLEMS_H_
