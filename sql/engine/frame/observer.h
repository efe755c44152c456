// NodeObserver and SessionObserver: the engine tells them who logs in, and what each statement
// reads, changes and calls. The audit trail implements them.
//
// Completeness: every node has one NodeObserver, and every session one SessionObserver. No method
//               has a default, so a new event does not compile until the observer handles it.
// Errors:       an error of a method ends the statement.
// Concurrency:  any loop may call a NodeObserver. A SessionObserver stays on its session's loop.
#ifndef SQL_ENGINE_FRAME_OBSERVER_H_
#define SQL_ENGINE_FRAME_OBSERVER_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "runtime/tasks/task.h"
#include "sql/engine/expression/function.h"

namespace sql {

class Frame;
struct PlannedStatement;
struct SchemaStep;
struct Table;
struct ViewRequest;

class SessionObserver {
 public:
  virtual ~SessionObserver() = default;

  // A request begins outside a transaction block.
  virtual void BeginTransaction() = 0;
  // A plan has passed its checks, and is about to run. Nearly all plans get nullopt. The others run
  // only after the task has succeeded.
  virtual std::optional<runtime::Task<absl::Status>> AdmitPlan(const Frame* frame,
                                                               const PlannedStatement* plan) = 0;
  virtual runtime::Task<absl::Status> BeforeViewRead(const Frame* frame,
                                                     const ViewRequest* request) = 0;
  // A referential action is about to change `child`.
  virtual absl::Status BeforeAction(const Frame& frame, const Table& child) = 0;
  // Returns what to call for a built-in function that waits: its body, or one that calls its body.
  virtual WaitingBody BodyFor(const Function& function) const = 0;
  // The frame's statement has done this step.
  virtual absl::Status AfterSchemaChange(const Frame& frame, const SchemaStep& step) = 0;
  // `setting`, which is "role" or "session_authorization", has been set.
  virtual absl::Status AfterIdentityChange(const Frame& frame, absl::string_view setting) = 0;
  // An error reaches the client or a handler.
  virtual absl::Status AfterError(const Frame& frame, const absl::Status& error) = 0;
  // A transaction has committed with a timestamp.
  virtual void AfterCommit() = 0;
};

struct LoginAttempt {
  std::string user;
  std::string database;
  std::string client_address;
  std::string application_name;
  int32_t process_id;  // 0 if the client has got no session.
  bool replication;
};

class NodeObserver {
 public:
  virtual ~NodeObserver() = default;

  virtual void AfterLogin(LoginAttempt login, const absl::Status& outcome) const = 0;
  // The session owns the result.
  virtual std::unique_ptr<SessionObserver> ObserveSession() const = 0;
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_OBSERVER_H_
