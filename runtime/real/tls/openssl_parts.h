// Smart pointers for OpenSSL objects.
#ifndef RUNTIME_REAL_TLS_OPENSSL_PARTS_H_
#define RUNTIME_REAL_TLS_OPENSSL_PARTS_H_

#include <openssl/bio.h>
#include <openssl/evp.h>
#include <openssl/x509.h>

#include <memory>

namespace real::openssl {

struct Free {
  void operator()(BIO* bio) const { BIO_free_all(bio); }
  void operator()(X509* certificate) const { X509_free(certificate); }
  void operator()(EVP_PKEY* key) const { EVP_PKEY_free(key); }
};
using Bio = std::unique_ptr<BIO, Free>;
using Certificate = std::unique_ptr<X509, Free>;
using Key = std::unique_ptr<EVP_PKEY, Free>;

}  // namespace real::openssl

#endif  // RUNTIME_REAL_TLS_OPENSSL_PARTS_H_
