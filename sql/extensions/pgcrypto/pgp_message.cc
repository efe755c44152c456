#include "sql/extensions/pgcrypto/pgp_message.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/sha.h>
#include <zlib.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/value_limit.h"
#include "sql/extensions/pgcrypto/ciphers.h"

namespace sql {
namespace {

// The tags of packets.
constexpr size_t kPgpKey = 3, kPgpCompressed = 8, kPgpUnchecked = 9, kPgpLiteral = 11,
                 kPgpSealed = 18;
constexpr absl::string_view kPgpChecksumHead = "\xD3\x14";
constexpr size_t kPgpSaltBytes = 8;

absl::Status DamagedPgpMessage() { return CipherError("Wrong key or corrupt data"); }

struct PgpPacket {
  size_t tag = 0;
  std::string body = {};
};

// A read past the end returns nothing, and sets `failed`.
struct PgpReader {
  absl::string_view Take(size_t count) {
    failed |= count > rest.size();
    const absl::string_view taken = rest.substr(0, failed ? 0 : count);
    rest.remove_prefix(taken.size());
    return taken;
  }
  size_t TakeNumber(size_t bytes = 1) {
    size_t number = 0;
    for (const char byte : Take(bytes)) number = number << 8 | static_cast<uint8_t>(byte);
    return number;
  }

  absl::string_view rest;
  bool failed = false;
};

// Reads the old and the new format (RFC 4880, 4.2).
absl::StatusOr<PgpPacket> TakePgpPacket(PgpReader* in) {
  const size_t head = in->TakeNumber();
  const bool is_new = (head & 0x40) != 0;
  PgpPacket packet{.tag = (head & 0x3F) >> (is_new ? 0 : 2)};
  if (!is_new) {
    const size_t form = head & 3;
    packet.body =
        std::string(in->Take(form == 3 ? in->rest.size() : in->TakeNumber(size_t{1} << form)));
  }
  for (bool more = is_new; more;) {
    const size_t first = in->TakeNumber();
    more = first >= 224 && first < 255;
    const size_t length = more          ? size_t{1} << (first & 31)
                          : first < 192 ? first
                          : first < 224 ? ((first - 192) << 8) + in->TakeNumber() + 192
                                        : in->TakeNumber(4);
    absl::StrAppend(&packet.body, in->Take(length));
  }
  if (in->failed || head < 0x80) return DamagedPgpMessage();
  return packet;
}

std::string FramedPgpPacket(size_t tag, absl::string_view body) {
  std::string head(1, static_cast<char>(0xC0 | tag));
  const bool is_long = body.size() >= 192;
  if (is_long) head += '\xFF';
  for (int shift = is_long ? 24 : 0; shift >= 0; shift -= 8)
    head += static_cast<char>(body.size() >> shift);
  return absl::StrCat(head, body);
}

absl::StatusOr<const EVP_CIPHER*> PgpCipher(size_t number) {
  if (number == 2) return EVP_des_ede3_cfb64();
  if (number == 7) return EVP_aes_128_cfb128();
  if (number == 8) return EVP_aes_192_cfb128();
  if (number == 9) return EVP_aes_256_cfb128();
  return NotSupported("a PGP cipher other than AES and 3DES");
}

absl::StatusOr<const EVP_MD*> PgpDigest(size_t number) {
  if (number == 1) return EVP_md5();
  if (number == 2) return EVP_sha1();
  if (number == 8) return EVP_sha256();
  if (number == 9) return EVP_sha384();
  if (number == 10) return EVP_sha512();
  return NotSupported(absl::StrCat("the PGP digest ", number));
}

size_t PgpHashedBytes(size_t code) { return (16 + (code & 15)) << ((code >> 4) + 6); }

// Hashes `zeros` zero bytes, and then `count` bytes of the repeated text.
absl::StatusOr<std::string> HashOfRepeated(const EVP_MD* digest, size_t zeros, std::string text,
                                           size_t count) {
  constexpr size_t kPieceBytes = 4096;
  while (text.size() < std::min(count, kPieceBytes)) text += text;
  const std::unique_ptr<EVP_MD_CTX, void (*)(EVP_MD_CTX*)> state(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  bool ok = state != nullptr && EVP_DigestInit_ex(state.get(), digest, nullptr) == 1 &&
            EVP_DigestUpdate(state.get(), std::string(zeros, '\0').data(), zeros) == 1;
  for (size_t done = 0; ok && done < count; done += text.size()) {
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    ok = EVP_DigestUpdate(state.get(), text.data(), std::min(text.size(), count - done)) == 1;
  }
  unsigned char hash[EVP_MAX_MD_SIZE];
  unsigned size = 0;
  if (!ok || EVP_DigestFinal_ex(state.get(), hash, &size) != 1)
    return CipherError("the password could not be hashed");
  return std::string(hash, hash + size);
}

// Derives the key of the data from the body of a key packet (RFC 4880, 3.7 and 5.3).
absl::StatusOr<CipherUse> KeyOfPgpMessage(absl::string_view packet, absl::string_view password) {
  PgpReader in{packet};
  const size_t version = in.TakeNumber(), cipher = in.TakeNumber();
  const size_t mode = in.TakeNumber(), hash = in.TakeNumber();
  const std::string salted = absl::StrCat(in.Take(mode == 0 ? 0 : kPgpSaltBytes), password);
  const size_t count = std::max(salted.size(), mode == 3 ? PgpHashedBytes(in.TakeNumber()) : 0);
  if (in.failed || version != 4 || mode == 2 || mode > 3) return DamagedPgpMessage();
  CipherUse use;
  ASSIGN_OR_RETURN(use.cipher, PgpCipher(cipher));
  ASSIGN_OR_RETURN(const EVP_MD* const digest, PgpDigest(hash));
  for (size_t round = 0; std::ssize(use.key) < EVP_CIPHER_key_length(use.cipher); ++round) {
    ASSIGN_OR_RETURN(const std::string part, HashOfRepeated(digest, round, salted, count));
    use.key += part;
  }
  if (in.rest.empty()) return use;
  // The password encrypts only a session key, which follows the number of its cipher.
  ASSIGN_OR_RETURN(const std::string session, RunCipher(use, CipherWay::kDecrypt, in.rest));
  const absl::StatusOr<const EVP_CIPHER*> own = PgpCipher(static_cast<uint8_t>(session[0]));
  if (!own.ok()) return DamagedPgpMessage();
  return CipherUse{.cipher = *own, .key = session.substr(1)};
}

std::string PgpChecksum(absl::string_view bytes) {
  unsigned char hash[SHA_DIGEST_LENGTH] = {};
  SHA1(reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(), hash);
  return {hash, hash + sizeof(hash)};
}

// Compresses at `level`, or expands if that is 0. The algorithm 1 is ZIP, and 2 is ZLIB.
absl::StatusOr<std::string> ThroughZlib(int algorithm, int level, std::string input) {
  if (algorithm == 0) return input;
  if (algorithm > 2) return NotSupported("PGP compression other than ZIP and ZLIB");
  constexpr int kMemoryLevel = 8;
  const int window = algorithm == 1 ? -MAX_WBITS : MAX_WBITS;
  z_stream stream{};
  int state = level == 0 ? inflateInit2(&stream, window)
                         : deflateInit2(&stream, level, Z_DEFLATED, window, kMemoryLevel,
                                        Z_DEFAULT_STRATEGY);
  const absl::Cleanup end = [&stream, level] { (level == 0 ? inflateEnd : deflateEnd)(&stream); };
  stream.next_in = reinterpret_cast<Bytef*>(input.data());
  stream.avail_in = static_cast<uInt>(input.size());
  std::string output, piece(16 << 10, '\0');
  while (state == Z_OK) {
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    stream.next_out = reinterpret_cast<Bytef*>(piece.data());
    stream.avail_out = static_cast<uInt>(piece.size());
    state = level == 0 ? inflate(&stream, Z_NO_FLUSH) : deflate(&stream, Z_FINISH);
    RETURN_IF_ERROR(
        AppendLimited(&output, {absl::string_view(piece.data(), piece.size() - stream.avail_out)}));
  }
  if (state != Z_STREAM_END) return DamagedPgpMessage();
  return output;
}

absl::StatusOr<PgpContent> ContentOfPgpPackets(absl::string_view packets) {
  PgpReader outer{packets};
  ASSIGN_OR_RETURN(PgpPacket packet, TakePgpPacket(&outer));
  if (packet.tag == kPgpCompressed && !packet.body.empty()) {
    ASSIGN_OR_RETURN(const std::string expanded,
                     ThroughZlib(static_cast<uint8_t>(packet.body[0]), 0, packet.body.substr(1)));
    PgpReader inner{expanded};
    ASSIGN_OR_RETURN(packet, TakePgpPacket(&inner));
    if (!inner.rest.empty()) return DamagedPgpMessage();
  }
  PgpReader literal{packet.body};
  const auto format = static_cast<char>(literal.TakeNumber());
  literal.Take(literal.TakeNumber() + 4);  // Skips the name and the time of the file.
  if (packet.tag != kPgpLiteral || literal.failed || !outer.rest.empty())
    return DamagedPgpMessage();
  return PgpContent{format, std::string(literal.rest)};
}

}  // namespace

absl::StatusOr<std::string> SealPgpMessage(const PgpContent& content, absl::string_view password,
                                           const PgpAlgorithms& algorithms) {
  std::string key = {4, static_cast<char>(algorithms.cipher),
                     static_cast<char>(algorithms.key_mode), static_cast<char>(algorithms.digest)};
  ASSIGN_OR_RETURN(const std::string salt, SecretBytes(kPgpSaltBytes));
  if (algorithms.key_mode != 0) key += salt;
  size_t code = 0;
  while (code < 255 && std::cmp_less(PgpHashedBytes(code), algorithms.hashed_bytes)) ++code;
  if (algorithms.key_mode == 3) key += static_cast<char>(code);
  ASSIGN_OR_RETURN(const CipherUse use, KeyOfPgpMessage(key, password));

  // The zeros stand for a file without a name or a time.
  std::string packet =
      FramedPgpPacket(kPgpLiteral, content.format + std::string(5, '\0') + content.data);
  if (algorithms.compression != 0 && algorithms.compression_level != 0) {
    ASSIGN_OR_RETURN(const std::string small,
                     ThroughZlib(algorithms.compression, algorithms.compression_level, packet));
    packet = FramedPgpPacket(kPgpCompressed, static_cast<char>(algorithms.compression) + small);
  }
  // A random block comes first, and its last two bytes are repeated (RFC 4880, 5.13).
  ASSIGN_OR_RETURN(std::string plain, SecretBytes(EVP_CIPHER_iv_length(use.cipher)));
  absl::StrAppend(&plain, plain.substr(plain.size() - 2), packet, kPgpChecksumHead);
  plain += PgpChecksum(plain);
  ASSIGN_OR_RETURN(const std::string sealed, RunCipher(use, CipherWay::kEncrypt, plain));
  return FramedPgpPacket(kPgpKey, key) + FramedPgpPacket(kPgpSealed, '\1' + sealed);
}

absl::StatusOr<PgpContent> OpenPgpMessage(absl::string_view message, absl::string_view password) {
  PgpReader in{message};
  ASSIGN_OR_RETURN(const PgpPacket key, TakePgpPacket(&in));
  ASSIGN_OR_RETURN(const PgpPacket sealed, TakePgpPacket(&in));
  if (sealed.tag == kPgpUnchecked) return NotSupported("a PGP message without a checksum");
  if (key.tag != kPgpKey || sealed.tag != kPgpSealed || !sealed.body.starts_with('\1') ||
      !in.rest.empty())
    return DamagedPgpMessage();
  ASSIGN_OR_RETURN(const CipherUse use, KeyOfPgpMessage(key.body, password));
  ASSIGN_OR_RETURN(const std::string plain,
                   RunCipher(use, CipherWay::kDecrypt, absl::string_view(sealed.body).substr(1)));
  const size_t head = static_cast<size_t>(EVP_CIPHER_iv_length(use.cipher)) + 2;
  if (plain.size() < head + kPgpChecksumHead.size() + SHA_DIGEST_LENGTH) return DamagedPgpMessage();
  const absl::string_view checked(plain.data(), plain.size() - SHA_DIGEST_LENGTH);
  const std::string tail = absl::StrCat(kPgpChecksumHead, PgpChecksum(checked));
  const size_t end = plain.size() - tail.size();
  if (CRYPTO_memcmp(tail.data(), plain.data() + end, tail.size()) != 0) return DamagedPgpMessage();
  return ContentOfPgpPackets(checked.substr(head, end - head));
}

}  // namespace sql
