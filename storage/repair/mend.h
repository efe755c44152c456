// Mending: replaces the damaged rows of one replica with the versions that another has (PX-MEND).
//
//   ASSIGN_OR_RETURN(MendPage page, ReadMendPage(&view, rows, "", bytes_max));  // there
//   ASSIGN_OR_RETURN(KeyRange mended, PrepareMend(&view, page, &batch));        // here
//   co_await store->WriteAndVouch(std::move(batch), mended);
//
// The caller must ensure three things. The sender has applied all that the receiver had applied
// when it found the damage. The receiver has then applied all that the sender had. And nothing else
// changes the receiver's rows between its view and its write.
//
// Both functions block on the disk.
#ifndef STORAGE_REPAIR_MEND_H_
#define STORAGE_REPAIR_MEND_H_

#include <cstddef>
#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "storage/key_range.h"
#include "storage/store/apply_batch.h"
#include "storage/store/view.h"

namespace storage {

// All versions that the sender has of some rows.
struct MendPage {
  KeyRange rows;
  std::map<std::string, std::string> entries = {};  // Sealed values by stored key.
  // If it is not empty, `rows` is one key, whose entries go on at this stored key.
  std::string resume = {};
  runtime::Timestamp horizon = runtime::Timestamp::Min();  // The sender's view has it.
  // The sender's group writes nothing at or below this timestamp any more. The caller sets it.
  runtime::Timestamp settled = runtime::Timestamp::Min();
};

// Reads the first of `rows`, from the stored key `resume` on, until it has `bytes_max`.
absl::StatusOr<MendPage> ReadMendPage(View* view, const KeyRange& rows, const std::string& resume,
                                      size_t bytes_max);

// Adds the changes to `batch` that mend the first of the page's rows, and returns those rows. The
// page must not end within a key. Up to `settled` its versions replace the local ones. Above that
// both count. UNAVAILABLE: ask for a newer page. INVALID_ARGUMENT: the page is malformed.
absl::StatusOr<KeyRange> PrepareMend(View* view, const MendPage& page, ApplyBatch* batch);

}  // namespace storage

#endif  // STORAGE_REPAIR_MEND_H_
