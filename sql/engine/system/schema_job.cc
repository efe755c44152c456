#include "sql/engine/system/schema_job.h"

#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "sql/engine/expression/functions/objects/job_login.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/system/features.h"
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
  if (login.empty()) return bytes;
  storage::AppendBytes(kJobLoginSetting, &bytes);
  storage::AppendBytes(login, &bytes);
  return bytes;
}

absl::StatusOr<SchemaJob> SchemaJob::Decode(const std::string& bytes) {
  storage::Decoder record(bytes);
  SchemaJob job{ObjectId(record.TakeFixed64()), std::string(record.TakeBytes())};
  while (!record.at_end() && !record.failed()) {
    const std::string name(record.TakeBytes());
    std::string& value =
        name == kJobLoginSetting ? job.login : job.settings.emplace_back(name, "").second;
    value = std::string(record.TakeBytes());
  }
  RETURN_IF_ERROR(record.Finish("the arguments of a job"));
  return job;
}

std::string LoginForJob(const Frame& frame) {
  const bool allowed =
      frame.session().database.world().level().Allows(runtime::feature::kJobLogins);
  return allowed ? SessionUser(frame) : "";
}

}  // namespace sql
