// The bytes of a backup's files: lists of versions, their checksums, and the envelope that
// compresses, encrypts and hashes every file. Nothing here waits.
//
// Format: docs/formats.md, "Backups".
#ifndef SQL_SERVICES_BACKUP_FILE_FORMAT_H_
#define SQL_SERVICES_BACKUP_FILE_FORMAT_H_

#include <cstddef>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/base/time.h"
#include "sql/services/backup/backup.pb.h"

namespace sql::backup {

namespace pb = isochron::backup;

template <typename Message>
absl::StatusOr<Message> ParseMessage(const std::string& bytes) {
  Message message;
  if (message.ParseFromString(bytes)) return message;
  return absl::DataLossError("a stored " + message.GetTypeName() + " is malformed");
}

struct RowVersion {
  absl::string_view key;
  runtime::Timestamp timestamp;
  std::optional<absl::string_view> value;  // Nullopt for a deletion.
};

void AppendVersion(const RowVersion& version, std::string* list);
absl::Status ForEachVersion(absl::string_view list,
                            absl::FunctionRef<void(const RowVersion&)> visit);

void AddRow(absl::string_view key, absl::string_view value, pb::Checksum* checksum);
void RemoveRow(absl::string_view key, absl::string_view value, pb::Checksum* checksum);
void AddChecksum(const pb::Checksum& part, pb::Checksum* checksum);
inline bool SameRows(const pb::Checksum& a, const pb::Checksum& b) {
  return a.rows() == b.rows() && a.sum() == b.sum();
}

std::string Sha256(absl::string_view bytes);

inline constexpr size_t kSaltBytes = 16;
// Sets the place's salt and key, if it has a passphrase. A new salt costs tens of milliseconds.
absl::Status DeriveKey(absl::string_view salt, pb::Place* place);

// Puts `plain` into an envelope, which is encrypted if the place has a key.
absl::StatusOr<std::string> Seal(absl::string_view plain, const pb::Place& place);
// The hash at the end of an envelope, which Unseal() checks.
absl::string_view HashOfSealed(absl::string_view sealed);
// Derives the key for the file's salt. An error's message continues a sentence about the file:
// "is damaged: ...". A wrong or missing passphrase is INVALID_ARGUMENT, and the rest DATA_LOSS.
absl::StatusOr<std::string> Unseal(absl::string_view sealed, pb::Place* place);

}  // namespace sql::backup

#endif  // SQL_SERVICES_BACKUP_FILE_FORMAT_H_
