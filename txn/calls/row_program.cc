#include "txn/calls/row_program.h"

#include "storage/files/row_block.h"

namespace txn {

void RowProgram::Pass::AddBlock(const std::shared_ptr<const storage::RowBlock>& block,
                                absl::Span<const uint16_t> rows) {
  std::string key_buffer;
  std::string value_buffer;
  for (const uint16_t row : rows) {
    const absl::StatusOr<absl::string_view> key = block->ReadKey(row, &key_buffer);
    if (!key.ok()) return Fail(key.status());
    const absl::StatusOr<absl::string_view> value = block->ReadValue(row, &value_buffer);
    if (!value.ok()) return Fail(value.status());
    Add(*key, *value);
  }
}

}  // namespace txn
