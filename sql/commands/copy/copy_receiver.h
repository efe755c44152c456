// CopyReceiver: takes the data of a COPY FROM from the client, and parses it on all cores.
//
// Order:       the rows keep the client's order, and the error is that of the first bad line.
// Bounds:      it holds a few hundred kilobytes of data for each core, and their rows.
// Concurrency: the session's loop. Parsing leaves the loop, and the next data arrives meanwhile.
#ifndef SQL_COMMANDS_COPY_COPY_RECEIVER_H_
#define SQL_COMMANDS_COPY_COPY_RECEIVER_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/task.h"
#include "sql/commands/copy/copy_format.h"
#include "sql/exec/spill/row_store.h"
#include "sql/frame/frame.h"

namespace sql {

class CopyReceiver final : private ObjectNames {
 public:
  // `frame` and `sink` must outlive this object.
  CopyReceiver(const CopyOptions& options, std::vector<CopyColumn> columns, Frame* frame,
               ResultSink* sink);

  runtime::Task<absl::Status> ReceiveAll(RowStore* rows);

 private:
  // The records that are parsed at the same time: one share for each core.
  using Shares = std::vector<CopyRecords>;

  // Whether so little has arrived that each message is parsed before the next one is awaited.
  bool is_short() const;
  // An error ends the input, and waits in `failure_` for the records before it.
  runtime::Task<Shares> Gather();
  runtime::Task<absl::Status> AddTo(CopyRecords* share);
  runtime::Task<absl::Status> ParseAll(Shares shares, RowStore* rows) const;
  runtime::Task<absl::StatusOr<std::vector<Row>>> Parse(CopyRecords share) const;

  // Only the session's loop may use the session's names.
  std::string NameOf(TypeId registered, uint32_t oid) const override;
  absl::StatusOr<uint32_t> OidOf(TypeId registered, absl::string_view name) const override;

  Frame& frame_;
  ResultSink& sink_;
  const size_t columns_;
  FormatOptions format_;
  CopySplitter splitter_;
  const CopyParser parser_;
  std::string message_;
  size_t taken_ = 0;  // The bytes of `message_` that the splitter has.
  bool ended_ = false;
  absl::Status failure_;
};

}  // namespace sql

#endif  // SQL_COMMANDS_COPY_COPY_RECEIVER_H_
