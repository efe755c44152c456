#include "runtime/real/tls/join_secret.h"

#include <fcntl.h>
#include <openssl/pem.h>
#include <openssl/sha.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/check.h"
#include "runtime/real/file_descriptor.h"
#include "runtime/real/tls/openssl_parts.h"
#include "runtime/real/tls/secret.h"

namespace real {
namespace {

constexpr size_t kSecretLengthMin = 32;

const unsigned char* BytesOf(const std::string& text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

std::string Derive(absl::string_view purpose, const std::string& secret) {
  const std::string input = absl::StrCat("isochron join ", purpose, " ", secret);
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest;
  SHA256(BytesOf(input), input.size(), digest.data());
  return std::string(digest.begin(), digest.end());
}

// Peers compare this certificate byte for byte with their own, so no field of it may ever change.
// Ed25519 signatures are deterministic.
openssl::Certificate SelfSigned(EVP_PKEY* key, const std::string& common_name) {
  openssl::Certificate certificate(X509_new());
  X509* const x509 = certificate.get();
  CHECK(x509 != nullptr);
  CHECK_EQ(X509_set_version(x509, X509_VERSION_3), 1);
  CHECK_EQ(ASN1_INTEGER_set(X509_get_serialNumber(x509), 1), 1);
  CHECK_EQ(ASN1_TIME_set_string(X509_getm_notBefore(x509), "700101000000Z"), 1);
  CHECK_EQ(ASN1_TIME_set_string(X509_getm_notAfter(x509), "99991231235959Z"), 1);
  X509_NAME* const name = X509_get_subject_name(x509);
  CHECK_EQ(
      X509_NAME_add_entry_by_txt(name, "CN", V_ASN1_UTF8STRING, BytesOf(common_name), -1, -1, 0),
      1);
  CHECK_EQ(X509_set_issuer_name(x509, name), 1);
  CHECK_EQ(X509_set_pubkey(x509, key), 1);
  X509_EXTENSION* const host = X509V3_EXT_conf_nid(nullptr, nullptr, NID_subject_alt_name,
                                                   absl::StrCat("DNS:", kJoinSecretName).c_str());
  CHECK_EQ(X509_add_ext(x509, host, -1), 1);
  X509_EXTENSION_free(host);
  CHECK_GT(X509_sign(x509, key, nullptr), 0);
  return certificate;
}

std::string TakeText(BIO* memory) {
  std::string text(BIO_ctrl_pending(memory), '\0');
  CHECK_GT(BIO_read(memory, text.data(), static_cast<int>(text.size())), 0);
  return text;
}

}  // namespace

std::string MakeJoinSecret() {
  return absl::BytesToHexString(MakeSecret()).substr(0, kSecretLengthMin);
}

absl::StatusOr<TlsFiles> DeriveTlsFiles(const std::vector<std::string>& secrets) {
  TlsFiles files;
  for (const std::string& secret : secrets) {
    if (secret.size() < kSecretLengthMin || !std::ranges::all_of(secret, absl::ascii_isgraph)) {
      return absl::InvalidArgumentError(
          absl::StrCat("a join secret has at least ", kSecretLengthMin,
                       " ASCII characters and no spaces; 'openssl rand -hex 16' makes one"));
    }
    const std::string seed = Derive("key", secret);
    const openssl::Key key(
        EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, nullptr, BytesOf(seed), seed.size()));
    CHECK(key != nullptr);
    // OpenSSL finds a trusted certificate by its subject, so each secret has its own.
    const openssl::Certificate certificate =
        SelfSigned(key.get(), absl::BytesToHexString(Derive("name", secret)));
    const openssl::Bio pem(BIO_new(BIO_s_mem()));
    CHECK_EQ(PEM_write_bio_X509(pem.get(), certificate.get()), 1);
    files.ca += TakeText(pem.get());
    if (!files.key.empty()) continue;
    files.certificate = files.ca;
    CHECK_EQ(PEM_write_bio_PrivateKey(pem.get(), key.get(), nullptr, nullptr, 0, nullptr, nullptr),
             1);
    files.key = TakeText(pem.get());
  }
  return files;
}

absl::Status WriteJoinSecrets(const std::string& path, const std::vector<std::string>& secrets) {
  const std::string text = absl::StrJoin(secrets, "\n") + "\n";
  const std::string next = path + ".next";
  errno = ENOSPC;  // A partial write() does not set errno, so report it as a full disk.
  const FileDescriptor file(open(next.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  if (file.open() &&
      write(file.number(), text.data(), text.size()) == static_cast<ssize_t>(text.size()) &&
      fsync(file.number()) == 0 && std::rename(next.c_str(), path.c_str()) == 0) {
    return absl::OkStatus();
  }
  return absl::UnavailableError(absl::StrCat("cannot write ", path, ": ", std::strerror(errno)));
}

}  // namespace real
