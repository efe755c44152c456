#include "runtime/real/process/text_log.h"

#include <utility>

#include "runtime/metrics.h"
#include "runtime/real/process/output_queue.h"
#include "runtime/status_macros.h"

namespace real {

TextLog::TextLog(std::shared_ptr<OutputQueue> queue, runtime::Severity minimum)
    : queue_(std::move(queue)), minimum_(minimum) {}

TextLog::~TextLog() = default;

std::unique_ptr<TextLog> TextLog::ToNowhere() {
  return std::unique_ptr<TextLog>(new TextLog(nullptr, runtime::Severity::kError));
}

std::unique_ptr<TextLog> TextLog::ToStandardError(runtime::Severity minimum) {
  return std::unique_ptr<TextLog>(new TextLog(OutputQueue::StandardError(), minimum));
}

absl::StatusOr<std::unique_ptr<TextLog>> TextLog::ToFile(const std::string& path,
                                                         runtime::Severity minimum) {
  ASSIGN_OR_RETURN(std::shared_ptr<OutputQueue> queue, OutputQueue::ToFile(path));
  return std::unique_ptr<TextLog>(new TextLog(std::move(queue), minimum));
}

void TextLog::CountDroppedLinesIn(runtime::Metrics* metrics) {
  dropped_ = &metrics->GetCounter("isochron_dropped_log_lines_total",
                                  "Log lines that the log's reader or disk did not take", {});
}

void TextLog::Write(runtime::Severity severity, absl::string_view event,
                    std::initializer_list<runtime::LogField> fields) {
  if (queue_ == nullptr || severity < minimum_) return;
  queue_->AddLogLine(runtime::FormatLogLine(severity, event, fields));
  if (dropped_ != nullptr) dropped_->Add(static_cast<double>(queue_->TakeDropped()));
}

}  // namespace real
