// TlsOptions: how a node authenticates itself and its peers.
#ifndef RUNTIME_REAL_TLS_TLS_OPTIONS_H_
#define RUNTIME_REAL_TLS_TLS_OPTIONS_H_

#include <string>
#include <vector>

namespace real {

// The three files are in PEM format and may all be omitted. Otherwise `ca_file` is required, and a
// listening node also needs a certificate and its key.
struct TlsOptions {
  std::string ca_file;           // The authorities that sign the peers' certificates.
  std::string certificate_file;  // This node's certificate, followed by any intermediates.
  std::string key_file;          // The key of the first certificate in certificate_file.

  // Whether a caller must show a certificate that ca_file signed (mutual TLS).
  bool require_client_certificate = true;

  // The name expected in peers' certificates. If empty, the host of their address is used.
  std::string peer_name;

  // Secrets that the nodes of a cluster share (join_secret.h). The node proves that it knows the
  // first, and accepts peers that know any of them.
  std::vector<std::string> join_secrets = {};
  // Also talk to peers in plain text, although there are certificates or a join secret.
  bool allow_plain = false;

  // Whether certificate files are given.
  bool enabled() const {
    return !ca_file.empty() || !certificate_file.empty() || !key_file.empty();
  }
};

}  // namespace real

#endif  // RUNTIME_REAL_TLS_TLS_OPTIONS_H_
