// Marks an error of something outside the cluster as one that may pass. A job that ends with such
// an error runs again from its checkpoint, as it does when a shard is out of reach. The mark
// changes neither the status code nor the SQLSTATE, and stays within the process.
#ifndef SQL_ENGINE_JOBS_PASSING_ERROR_H_
#define SQL_ENGINE_JOBS_PASSING_ERROR_H_

#include "absl/status/status.h"
#include "absl/strings/cord.h"

namespace sql {

inline constexpr char kPassingPayload[] = "isochron/passing";

inline absl::Status MarkAsPassing(absl::Status error) {
  error.SetPayload(kPassingPayload, absl::Cord());
  return error;
}

inline bool IsMarkedAsPassing(const absl::Status& error) {
  return error.GetPayload(kPassingPayload).has_value();
}

}  // namespace sql

#endif  // SQL_ENGINE_JOBS_PASSING_ERROR_H_
