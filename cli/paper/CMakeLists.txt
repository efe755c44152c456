add_floor(
  cli/paper EXCEPTIONS
  SOURCES client_load.cc continent.cc epsilon.cc finding.cc paper_command.cc participants.cc
          replicas.cc report.cc step.cc testbed.cc zone_loss.cc
  FLOORS runtime/real runtime/simulated simulation/protocol cli)
