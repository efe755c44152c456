// SchemaJob: the arguments of a job that runs schema statements in one transaction.
// isochron.start_job() stores them, and sql/engine/session runs them.
#ifndef SQL_ENGINE_SYSTEM_SCHEMA_JOB_H_
#define SQL_ENGINE_SYSTEM_SCHEMA_JOB_H_

#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/engine/catalog/objects/object.h"

namespace sql {

struct SchemaJob {
  static constexpr char kKind[] = "schema change";

  std::string Encode() const;
  static absl::StatusOr<SchemaJob> Decode(const std::string& bytes);

  ObjectId database;
  std::string statements;
  std::vector<std::pair<std::string, std::string>> settings = {};
  std::string login = {};  // What SESSION_USER returns in the job. If empty, the job's user.
};

class Frame;

// Returns SchemaJob::login for a job that the frame starts.
std::string LoginForJob(const Frame& frame);

}  // namespace sql

#endif  // SQL_ENGINE_SYSTEM_SCHEMA_JOB_H_
