// Services: all that the engine knows of the services above it, such as streams and subscriptions.
//
// Each service adds its entries, and sql/assembly puts them together. The engine goes through each
// list in its order.
//
// Owner:       each LoopShared has a copy, which never changes.
// Concurrency: any loop may read it.
#ifndef SQL_ENGINE_FRAME_SHARED_SERVICES_H_
#define SQL_ENGINE_FRAME_SHARED_SERVICES_H_

#include <any>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "runtime/tasks/task.h"

namespace sql {

class Database;
class Frame;
class NodeObserver;  // Defined in sql/engine/frame/observer.h.
class ResultSink;
class SessionHooks;  // Defined in sql/engine/frame/session_hooks.h.
struct Builtins;
struct JobKind;
struct JobRecord;
struct SessionState;

namespace syntax {
struct SchemaChange;
}

// A kind of schema change that has more to do than to change the catalog.
struct ServiceCommand {
  // Runs the frame's statement as an ordinary schema change.
  using ChangeCatalog = std::function<runtime::Task<absl::Status>(Frame*, ResultSink*)>;

  bool (*takes)(const syntax::SchemaChange& change);
  runtime::Task<absl::Status> (*run)(ChangeCatalog change_catalog, Frame* frame, ResultSink* sink);
};

// Commands that are not SQL. Only a connection with replication=database takes them.
struct ProtocolCommands {
  bool (*takes)(const std::string& text);
  // It gets the session's base frame.
  runtime::Task<absl::Status> (*run)(Frame* frame, std::string text, ResultSink* sink);
};

// A kind of job. The node's primary Database runs it.
struct ServiceJob {
  absl::string_view kind;
  JobKind (*make)(Database* primary);
  bool hides_result = false;  // The view isochron.jobs does not show it.
  // Returns an error if cancel_job() must refuse the job. It may be null.
  absl::Status (*check_cancel)(const JobRecord& job) = nullptr;
};

// Work that runs on the loop of the node's primary Database, as long as that is open.
class BackgroundWork {
 public:
  virtual ~BackgroundWork() = default;
  // The Database calls it after the last job and the last session have ended.
  virtual runtime::Task<void> Close() = 0;
};

class Services {
 public:
  // Neither may be null, so no statement runs without being observed.
  Services(const Builtins* all_builtins, std::shared_ptr<const NodeObserver> node_observer)
      : builtins(all_builtins), observer(std::move(node_observer)) {}

  // Keeps a pointer to one of a service's objects for the whole node. The object must outlive all
  // sessions and jobs.
  template <typename T>
  void Keep(T* object) {
    kept_.emplace_back(object);
  }
  // Returns the pointer of this type, or null.
  template <typename T>
  T* Find() const {
    for (const std::any& kept : kept_) {
      if (T* const* const object = std::any_cast<T*>(&kept)) return *object;
    }
    return nullptr;
  }

  // Returns null if no service has this kind of job.
  const ServiceJob* FindJob(absl::string_view kind) const {
    for (const ServiceJob& job : jobs) {
      if (job.kind == kind) return &job;
    }
    return nullptr;
  }

  const Builtins* builtins;  // The functions and views of the engine and of the services.
  std::shared_ptr<const NodeObserver> observer;
  std::vector<ServiceCommand> commands;
  std::vector<ProtocolCommands> protocol_commands;
  std::vector<ServiceJob> jobs;
  // Each of these starts its work. The works are closed in the opposite order.
  std::vector<std::unique_ptr<BackgroundWork> (*)(Database* primary)> background;
  // Each new session calls these. It has its identity, its scope and its settings by then.
  std::vector<std::unique_ptr<SessionHooks> (*)(SessionState* session)> session_hooks;

 private:
  std::vector<std::any> kept_;
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_SHARED_SERVICES_H_
