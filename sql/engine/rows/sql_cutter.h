// The cutter of SQL rows, with which row files store them by column. It needs no catalog.
//
// Values:      a value describes itself. Its start is the field with the tag 0, and each column is
//              the field with its id. A numeric of up to 18 digits becomes a number, and its scale
//              is part of the field's form.
// Keys:        a key does not say its types, so the cutter guesses them. It gives each index a
//              family of its own, also among interleaved ones. A wrong guess costs only speed,
//              because BlockDecoder checks the keys themselves.
// Concurrency: it has no state, and serves any thread.
#ifndef SQL_ENGINE_ROWS_SQL_CUTTER_H_
#define SQL_ENGINE_ROWS_SQL_CUTTER_H_

#include "storage/files/row_cutter.h"

namespace sql {

const storage::RowCutter& SqlCutter();

}  // namespace sql

#endif  // SQL_ENGINE_ROWS_SQL_CUTTER_H_
