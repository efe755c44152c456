// ReadTlsFiles: the certificates and the key of a node, read and checked before gRPC sees them,
// which would fail later, at each connection, and say little.
#ifndef RUNTIME_REAL_TLS_FILES_H_
#define RUNTIME_REAL_TLS_FILES_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "runtime/real/tls_options.h"

namespace real {

// The files' contents. Without TLS all are empty; without an own certificate those two are.
struct TlsFiles {
  std::string ca;
  std::string certificate;
  std::string key;
  int64_t expires = 0;  // The end of `certificate`, in seconds since the Unix epoch.

  friend bool operator==(const TlsFiles&, const TlsFiles&) = default;
};

// One sentence that names the file, if one cannot be read, is not PEM, has expired, if the key does
// not belong to the certificate, or if a file that is needed is missing. `listens`: a certificate
// of our own is needed.
absl::StatusOr<TlsFiles> ReadTlsFiles(const TlsOptions& options, bool listens);

// The certificate (with its intermediate ones) and key of a server whose clients show none.
absl::StatusOr<TlsFiles> ReadOwnCertificate(const std::string& certificate_file,
                                            const std::string& key_file);

}  // namespace real

#endif  // RUNTIME_REAL_TLS_FILES_H_
