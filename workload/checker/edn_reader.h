// A strict parser of EDN, Clojure's data notation. Nesting is limited to 64 levels.
//
// As in Jepsen's histories, the input is a series of values, or one vector or list of them. Tags
// (#jepsen.history.Op), comments and forms after #_ are skipped.
#ifndef WORKLOAD_CHECKER_EDN_READER_H_
#define WORKLOAD_CHECKER_EDN_READER_H_

#include "workload/checker/form.h"

namespace checker {

absl::Status ReadEdn(absl::string_view text, FormSink sink);

}  // namespace checker

#endif  // WORKLOAD_CHECKER_EDN_READER_H_
