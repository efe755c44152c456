// Author: decides which pieces of the repertoire the clients of sql-serial use next.
//
// Most faults need two transactions of the same kind at once. So the pieces take turns, in a
// random order. For some transactions, a piece is the *theme*, and most draws give it.
//
// Owner:       the scenario. Its clients share it on the universe's loop.
#ifndef SIMULATION_NODES_SERIAL_AUTHOR_H_
#define SIMULATION_NODES_SERIAL_AUTHOR_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "runtime/base/random.h"
#include "simulation/nodes/serial/repertoire.h"

namespace simulation::serial {

class Author {
 public:
  // Where a piece is to stand.
  enum class Context : uint8_t { kAlone, kBlock, kSavepoint };

  explicit Author(const runtime::Random& random);

  // Counts a new transaction. Returns false once all themes have had their turn.
  bool BeginTransaction();
  // The part of all transactions that have begun, from 0 to 1.
  double progress() const;
  // Whether the new transaction is a lone piece, and not a block.
  bool DrawsLonePiece();
  const Piece& Draw(Context context);

 private:
  const Piece& theme() const { return *themes_.at(begun_ - 1); }
  const Piece& DrawAny();

  runtime::Random random_;
  std::vector<const Piece*> themes_;  // One for each transaction.
  size_t begun_ = 0;
};

}  // namespace simulation::serial

#endif  // SIMULATION_NODES_SERIAL_AUTHOR_H_
