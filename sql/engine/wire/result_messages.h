// ResultMessages: streams a session's results to the client as protocol messages.
//
// Place: one per conversation; the session and the channel outlive it.
#ifndef SQL_ENGINE_WIRE_RESULT_MESSAGES_H_
#define SQL_ENGINE_WIRE_RESULT_MESSAGES_H_

#include <optional>
#include <string>
#include <vector>

#include "sql/engine/session/session.h"
#include "sql/engine/wire/client_channel.h"
#include "sql/engine/wire/client_messages.h"

namespace sql::wire {

// The wire format of a portal's rows. It is kept across Execute messages for the same portal.
struct RowFormat {
  StatementDescriptionPtr description = {};  // The result that `formats` was checked against.
  Formats formats = {};
  std::vector<Type> types = {};  // Known when the first rows come.
};

class ResultMessages final : public ResultSink {
 public:
  ResultMessages(Session* session, ClientChannel* channel)
      : session_(*session), channel_(*channel) {}

  // Prepares for the results of a Query: text format, each result with a RowDescription.
  void ForQuery();
  // Prepares for the results of an Execute, without RowDescription. `format` must outlive them.
  void ForPortal(RowFormat* format);

  void TellNotices();

  runtime::Task<absl::Status> Columns(ResultColumns columns) override;
  runtime::Task<absl::Status> Rows(std::vector<Row> rows) override;
  runtime::Task<absl::Status> Complete(std::string tag) override;

  runtime::Task<absl::Status> BeginCopyIn(CopyFormat format) override;
  runtime::Task<absl::StatusOr<std::optional<std::string>>> CopyData() override;
  runtime::Task<absl::Status> BeginCopyOut(CopyFormat format) override;
  runtime::Task<absl::Status> PutCopyData(std::string data) override;
  runtime::Task<absl::Status> EndCopyOut() override;
  runtime::Task<absl::Status> FlushCopyData() override { return channel_.Flush(); }

 private:
  // Encodes the rows from `first` on, until a flush is due. Returns the next position.
  size_t Encode(const std::vector<Row>& rows, size_t first);
  runtime::Task<absl::Status> FlushAndSendRest(std::vector<Row> rows, size_t next);

  Session& session_;
  ClientChannel& channel_;
  RowFormat query_format_;
  RowFormat* format_ = &query_format_;
  bool describes_ = true;
};

}  // namespace sql::wire

#endif  // SQL_ENGINE_WIRE_RESULT_MESSAGES_H_
