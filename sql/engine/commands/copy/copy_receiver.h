// CopyReceiver: takes the data of a COPY FROM from the client, and parses it on all cores.
//
// Order:       the rows keep the client's order, and the error is that of the first bad line.
//              That is reported without a wait for further data.
// Bounds:      it holds a few hundred kilobytes of data for each core, and their pages.
// Concurrency: the session's loop. Parsing leaves the loop, and the next data arrives meanwhile.
#ifndef SQL_ENGINE_COMMANDS_COPY_COPY_RECEIVER_H_
#define SQL_ENGINE_COMMANDS_COPY_COPY_RECEIVER_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/tasks/event.h"
#include "runtime/tasks/task.h"
#include "sql/engine/commands/copy/copy_format.h"
#include "sql/engine/exec/spill/row_store.h"
#include "sql/engine/frame/frame.h"

namespace sql {

class CopyReceiver final : private ObjectNames {
 public:
  // `frame` and `sink` must outlive this object.
  CopyReceiver(const CopyOptions& options, std::vector<CopyColumn> columns, Frame* frame,
               ResultSink* sink);

  // Adds a row with one value for each page (copy_pages.h). No page is empty.
  runtime::Task<absl::Status> ReceiveAll(RowStore* pages);
  // The types with which the pages are written.
  const std::vector<Type>& types() const { return types_; }

 private:
  // The records that are parsed at the same time: one share for each core.
  using Shares = std::vector<CopyRecords>;

  // Whether so little has arrived that each message is parsed before the next one is awaited.
  bool is_short() const;
  bool IsFull(const CopyRecords& share) const;
  // Adds a few records to `waiting_`. An error ends the input, and waits in `failure_` for the
  // records before it.
  runtime::Task<void> ReceiveSome();
  runtime::Task<absl::Status> SplitSome();
  // These two run side by side until the input ends.
  runtime::Task<absl::Status> KeepReceiving();
  runtime::Task<absl::Status> KeepParsing(RowStore* pages);
  runtime::Task<absl::Status> ParseWaiting(RowStore* pages);
  runtime::Task<absl::StatusOr<std::string>> Parse(CopyRecords share) const;

  // Only the session's loop may use the session's names.
  std::string NameOf(TypeId registered, uint32_t oid) const override;
  absl::StatusOr<uint32_t> OidOf(TypeId registered, absl::string_view name) const override;

  Frame& frame_;
  ResultSink& sink_;
  const std::vector<Type> types_;
  FormatOptions format_;
  CopySplitter splitter_;
  const CopyParser parser_;
  std::string message_;
  size_t taken_ = 0;  // The bytes of `message_` that the splitter has.
  Shares waiting_;
  runtime::Event has_news_;  // Records are waiting, or the input has ended.
  runtime::Event has_room_;
  bool ended_ = false;
  absl::Status failure_;
};

}  // namespace sql

#endif  // SQL_ENGINE_COMMANDS_COPY_COPY_RECEIVER_H_
