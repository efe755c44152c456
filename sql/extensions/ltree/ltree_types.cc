// The records of the types of ltree (type_record.h).
#include "sql/engine/types/binary_format.h"
#include "sql/engine/types/type_record.h"
#include "sql/extensions/ltree/boolean_query.h"
#include "sql/extensions/ltree/extension.h"
#include "sql/extensions/ltree/ltree.h"

namespace sql {
namespace {

constexpr TypeRecord kLtreeTypeRecords[] = {
    {.id = TypeId::kLtree,
     .listing = {"ltree", 14'926, 14'927},
     .extension = "ltree",
     .text = {ParseWith<ltree::ParsePath>, AppendHeldText},
     .binary = kSentAsVersionedText,
     .order = kByteOrder},
    {.id = TypeId::kLquery,
     .listing = {"lquery", 14'928, 14'929},
     .extension = "ltree",
     .text = {ParseWith<ltree::ParseLquery>, AppendHeldText},
     .binary = kSentAsVersionedText,
     .order = kHiddenByteOrder},
    {.id = TypeId::kLtxtquery,
     .listing = {"ltxtquery", 14'930, 14'931},
     .extension = "ltree",
     .text = {ParseWith<ltree::ParseLtxtquery>, AppendHeldBooleanQuery},
     .binary = kSentAsVersionedText,
     .order = kHiddenByteOrder},
};

}  // namespace

absl::Span<const TypeRecord> LtreeTypes() { return kLtreeTypeRecords; }

}  // namespace sql
