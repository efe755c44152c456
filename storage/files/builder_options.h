// BuilderOptions: how a RowFileBuilder cuts rows and blocks. They have a header of their own, so
// that code which only passes them on does not read the headers of blocks.
#ifndef STORAGE_FILES_BUILDER_OPTIONS_H_
#define STORAGE_FILES_BUILDER_OPTIONS_H_

#include <cstddef>

#include "storage/files/file_limits.h"

namespace storage {

class RowCutter;

struct BuilderOptions {
  // It must outlive the builder. Without one, each value is one field.
  const RowCutter* cutter = nullptr;
  size_t block_rows = kBlockRowsMax;  // Tests make smaller blocks.
};

}  // namespace storage

#endif  // STORAGE_FILES_BUILDER_OPTIONS_H_
