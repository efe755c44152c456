add_floor(
  sql/commands
  SOURCES
    copy/copy_options.cc
    copy/copy_reader.cc
    copy/copy_writer.cc
    cursors/portal_reader.cc
    table_lock.cc
    transaction_control.cc
  FLOORS sql/frame
  PACKAGES absl::span absl::status absl::statusor absl::strings OpenSSL::Crypto)
