#include "sql/system/schema_job.h"

#include "runtime/status_macros.h"
#include "storage/coding.h"

namespace sql {

std::string SchemaJob::Encode() const {
  std::string bytes;
  storage::AppendFixed64(database.value(), &bytes);
  storage::AppendBytes(statements, &bytes);
  for (const auto& [name, value] : settings) {
    storage::AppendBytes(name, &bytes);
    storage::AppendBytes(value, &bytes);
  }
  return bytes;
}

absl::StatusOr<SchemaJob> SchemaJob::Decode(const std::string& bytes) {
  storage::Decoder record(bytes);
  SchemaJob job{ObjectId(record.TakeFixed64()), std::string(record.TakeBytes())};
  while (!record.at_end() && !record.failed()) {
    const std::string name(record.TakeBytes());
    job.settings.emplace_back(name, std::string(record.TakeBytes()));
  }
  RETURN_IF_ERROR(record.Finish("the arguments of a job"));
  return job;
}

}  // namespace sql
