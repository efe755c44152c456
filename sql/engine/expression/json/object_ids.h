// JsonObjectIds: the "id" that the path method keyvalue() gives to each object of one document.
//
// As in PostgreSQL, it is the document's number times 10^10, plus the object's offset in
// PostgreSQL's binary form of the document. So an object has the same id at each visit.
#ifndef SQL_ENGINE_EXPRESSION_JSON_OBJECT_IDS_H_
#define SQL_ENGINE_EXPRESSION_JSON_OBJECT_IDS_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "sql/engine/types/json/jsonb.h"
#include "sql/engine/types/numbers/decimal.h"

namespace sql {

class JsonObjectIds {
 public:
  JsonObjectIds(Jsonb document, int64_t number) : document_(document), number_(number) {}

  // `object` is the document or a part of it. The first call for a part reads the whole document.
  Decimal Of(Jsonb object);

 private:
  struct Offsets {
    ptrdiff_t own = 0;
    size_t in_postgresql = 0;
  };

  ptrdiff_t OwnOffsetOf(Jsonb part) const { return part.bytes().data() - document_.bytes().data(); }
  // Records the objects of a value that PostgreSQL would append at `offset`, and returns its end.
  size_t LayOut(Jsonb value, size_t offset);

  const Jsonb document_;
  const int64_t number_;
  std::vector<Offsets> objects_;  // Sorted by `own`.
};

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_JSON_OBJECT_IDS_H_
