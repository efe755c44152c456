// ReadPoint: a place in the sequence of a transaction's writes. Reads at it see the writes before
// it and no later ones. The transaction keeps the versions that it needs while a copy of it exists.
#ifndef TXN_GATEWAY_READ_POINT_H_
#define TXN_GATEWAY_READ_POINT_H_

#include <cstddef>
#include <memory>

namespace txn {

// The highest visible layer of the WriteBuffer. Null stands for all writes, now and later.
using ReadPoint = std::shared_ptr<const size_t>;

// The point before the first write of a transaction that starts with a savepoint.
inline ReadPoint FirstReadPoint() { return std::make_shared<const size_t>(0); }

}  // namespace txn

#endif  // TXN_GATEWAY_READ_POINT_H_
