add_floor(
  sql/wire
  SOURCES
    access_rules.cc
    authentication.cc
    client_channel.cc
    client_messages.cc
    conversation.cc
    message_buffer.cc
    result_messages.cc
    secrets.cc
    server.cc
    server_messages.cc
    startup.cc
    function_call.cc
  FLOORS runtime sql/types sql/expression sql/roles sql/system sql/session
  PACKAGES absl::status absl::statusor absl::strings OpenSSL::Crypto)
