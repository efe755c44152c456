// Client: one client of sql-serial. It sends the transactions that the Author draws, and records
// them in the History. It never sends one twice.
//
// A transaction is a lone piece, or a block of pieces and savepoints, which nest. After an error in
// a savepoint, the client rolls back to it and goes on. An error that neither the piece nor an
// accident explains fails the run.
//
// Owner:       the scenario, on the universe's loop. The arguments must outlive it.
#ifndef SIMULATION_NODES_SERIAL_CLIENT_H_
#define SIMULATION_NODES_SERIAL_CLIENT_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "runtime/base/random.h"
#include "runtime/simulated/universe.h"
#include "runtime/tasks/task.h"
#include "simulation/nodes/serial/author.h"
#include "simulation/nodes/serial/history.h"
#include "simulation/nodes/serial/repertoire.h"
#include "workload/sql/sql_connection.h"

namespace simulation::serial {

class Client {
 public:
  enum class Seat : uint8_t {
    kHome,  // The first node runs all its statements.
    kAnywhere,
    kFar,  // It uses the last node, which is outside the region of the accounts.
  };

  Client(simulated::Universe* universe, Author* author, History* history, Seat seat);

  // Runs until the author has no more transactions.
  runtime::Task<absl::Status> Work();
  // Runs equally long, but sends only plain updates, and only while `*wanted` is true.
  runtime::Task<absl::Status> UpdateWhile(const bool* wanted);
  // Runs equally long, and sends blocks that only read, with pauses. None may get 40001.
  runtime::Task<absl::Status> Read();
  // Sends a lone piece a few times in a row.
  runtime::Task<absl::Status> Race(const Piece* piece);

 private:
  // Maps each placeholder in a piece of SQL to the text that was drawn for it.
  using Choices = std::map<std::string, std::string>;

  runtime::Task<void> Connect();
  runtime::Task<void> RunLonePiece(const Piece* piece);
  runtime::Task<void> RunBlock();
  runtime::Task<void> RunReadingBlock();
  // Commits the block if `commits` is set, and else rolls it back.
  runtime::Task<void> EndBlock(bool commits);
  // Records what the last request says about the commit, and asks for its timestamp.
  runtime::Task<void> NoteCommit();

  // These return false if a request has failed, and no savepoint of theirs has caught that.
  runtime::Task<bool> RunPieces(Author::Context context, int depth);
  runtime::Task<bool> RunPiece(Author::Context context, int depth);
  runtime::Task<bool> RunInSavepoint(runtime::Task<bool> work);
  runtime::Task<bool> Send(std::string text, std::vector<std::string> errors = {},
                           std::string lock = "");

  Choices Choose();

  simulated::Universe& universe_;
  Author& author_;
  History& history_;
  const Seat seat_;
  runtime::Random random_;
  std::unique_ptr<workload::SqlConnection> connection_;  // Null if it is broken.
  std::string last_commit_;                              // The session's, as SHOW gives it.
  Transaction* transaction_ = nullptr;
  size_t names_ = 0;  // The number of savepoints and cursors that it has named.
};

}  // namespace simulation::serial

#endif  // SIMULATION_NODES_SERIAL_CLIENT_H_
