#include "runtime/real/threads/socket_watch.h"

#include <sys/epoll.h>

#include <utility>

namespace real {

SocketWatch::SocketWatch(Loop* loop, int fd) : loop_(loop), fd_(fd) {
  readable_.Set();
  writable_.Set();
  absl::StatusOr<uint64_t> number = loop_->Watch(fd_, this);
  status_ = number.status();
  if (number.ok()) number_ = *number;
}

SocketWatch::~SocketWatch() {
  SetPatient(false);
  if (number_ != 0) loop_->Unwatch(number_, fd_);
}

void SocketWatch::SetPatient(bool patient) {
  if (std::exchange(patient_, patient) != patient) loop_->SetPatient(number_, patient);
}

void SocketWatch::Told(uint32_t events) {
  if ((events & (EPOLLRDHUP | EPOLLHUP | EPOLLERR)) != 0) hung_up_.Set();
  if (hung_up_.is_set() || (events & EPOLLIN) != 0) readable_.Set();
  if ((events & (EPOLLOUT | EPOLLHUP | EPOLLERR)) != 0) writable_.Set();
}

}  // namespace real
