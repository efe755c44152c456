// ExplainConnectionError: translates connection errors of gRPC and OpenSSL into plain words.
#ifndef RUNTIME_REAL_TLS_TLS_ERRORS_H_
#define RUNTIME_REAL_TLS_TLS_ERRORS_H_

#include <string>

#include "absl/strings/string_view.h"

namespace real {

// Returns gRPC's `message`, prefixed with an explanation if it concerns TLS. `tls` says whether
// this side uses TLS.
std::string ExplainConnectionError(absl::string_view message, bool tls);

}  // namespace real

#endif  // RUNTIME_REAL_TLS_TLS_ERRORS_H_
