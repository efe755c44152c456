add_floor(
  sql/commands
  SOURCES
    commands.cc
    copy/copy.cc
    copy/copy_options.cc
    copy/copy_reader.cc
    copy/copy_writer.cc
    cursors/cursor_commands.cc
    cursors/portal.cc
    cursors/portal_reader.cc
    cursors/portals.cc
    cursors/prepare_commands.cc
    cursors/prepared_statements.cc
    discard.cc
    do_block.cc
    explain.cc
    listen_notify.cc
    routines/languages.cc
    schema/maintenance.cc
    schema/on_commit.cc
    schema/schema_change.cc
    schema/table_lock.cc
    set_constraints.cc
    set_show.cc
    transaction_control.cc
  FLOORS sql/frame
  PACKAGES absl::span absl::status absl::statusor absl::strings OpenSSL::Crypto)
