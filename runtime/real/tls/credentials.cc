#include "runtime/real/tls/credentials.h"

#include <grpc/grpc.h>
#include <grpc/grpc_security.h>

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/check.h"
#include "runtime/real/threads/mutex.h"

namespace real {
namespace {

// Only gRPC's C interface can replace several certificates of a running server.
class KeyringCredentials final : public grpc::ServerCredentials {
 public:
  explicit KeyringCredentials(const Keyring* keyring) : keyring_(keyring) {}

  void SetAuthMetadataProcessor(
      const std::shared_ptr<grpc::AuthMetadataProcessor>& processor) override {
    CHECK(processor == nullptr) << "peers are authenticated by TLS alone";
  }

 private:
  int AddPortToServer(const std::string& address, grpc_server* server) override {
    const TlsOptions& options = keyring_->options();
    const bool mutual = options.require_client_certificate || !options.join_secrets.empty();
    grpc_server_credentials* const credentials = grpc_ssl_server_credentials_create_with_options(
        grpc_ssl_server_credentials_create_options_using_config_fetcher(
            mutual ? GRPC_SSL_REQUEST_AND_REQUIRE_CLIENT_CERTIFICATE_AND_VERIFY
                   : GRPC_SSL_DONT_REQUEST_CLIENT_CERTIFICATE,
            &Fetch, this));
    const int port = grpc_server_add_http2_port(server, address.c_str(), credentials);
    grpc_server_credentials_release(credentials);
    return port;
  }

  // gRPC calls this at the start and before each handshake.
  static grpc_ssl_certificate_config_reload_status Fetch(
      void* credentials, grpc_ssl_server_certificate_config** config) {
    auto* const self = static_cast<KeyringCredentials*>(credentials);
    const std::vector<Keyring::Keys> current = self->keyring_->All();
    {
      MutexLock lock(&self->mutex_);
      if (std::exchange(self->fetched_, current) == current) {
        return GRPC_SSL_CERTIFICATE_CONFIG_RELOAD_UNCHANGED;
      }
    }
    std::string authorities;
    std::vector<grpc_ssl_pem_key_cert_pair> pairs;
    for (const Keyring::Keys& keys : current) {
      if (keys->protection == Protection::kPlain) continue;
      absl::StrAppend(&authorities, keys->files.ca, "\n");
      pairs.push_back({keys->files.key.c_str(), keys->files.certificate.c_str()});
    }
    *config =
        grpc_ssl_server_certificate_config_create(authorities.c_str(), pairs.data(), pairs.size());
    return GRPC_SSL_CERTIFICATE_CONFIG_RELOAD_NEW;
  }

  const Keyring* const keyring_;
  Mutex mutex_;
  std::vector<Keyring::Keys> fetched_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace

std::shared_ptr<grpc::ChannelCredentials> MakeChannelCredentials(const PeerKeys& keys) {
  if (keys.protection == Protection::kPlain) return grpc::InsecureChannelCredentials();
  grpc::SslCredentialsOptions ssl;
  ssl.pem_root_certs = keys.files.ca;
  ssl.pem_cert_chain = keys.files.certificate;
  ssl.pem_private_key = keys.files.key;
  return grpc::SslCredentials(ssl);
}

std::shared_ptr<grpc::ServerCredentials> MakeTlsServerCredentials(const Keyring* keyring) {
  return std::make_shared<KeyringCredentials>(keyring);
}

}  // namespace real
