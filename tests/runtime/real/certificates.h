// Generates certificate authorities and node certificates for tests.
#ifndef TESTS_RUNTIME_REAL_CERTIFICATES_H_
#define TESTS_RUNTIME_REAL_CERTIFICATES_H_

#include <openssl/evp.h>
#include <openssl/x509.h>

#include <memory>
#include <string>

#include "runtime/real/tls/tls_options.h"

namespace real {

// A certificate and its key, in memory.
class Identity {
 public:
  // Creates a self-signed certificate authority.
  static Identity Authority(const std::string& name);
  // Issues a node certificate for 127.0.0.1 that expires in `days`, which may be negative.
  Identity Sign(const std::string& name, int days = 1) const;

  std::string CertificatePem() const;
  std::string KeyPem() const;

 private:
  struct Free {
    void operator()(X509* certificate) const { X509_free(certificate); }
    void operator()(EVP_PKEY* key) const { EVP_PKEY_free(key); }
  };

  Identity(const std::string& name, const Identity* authority, int days);

  std::unique_ptr<EVP_PKEY, Free> key_;
  std::unique_ptr<X509, Free> certificate_;
};

// Writes `contents` to a new temporary file and returns its path.
std::string WriteTestFile(const std::string& contents);

// Writes the PEM files of a node with identity `own` that trusts `authority`. Returns its options.
TlsOptions TlsFor(const Identity& authority, const Identity& own);

}  // namespace real

#endif  // TESTS_RUNTIME_REAL_CERTIFICATES_H_
