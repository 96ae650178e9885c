ordeal_library(ordeal_check_audit ordeal_checker)
ordeal_program(ordeal-check-audit main.cpp ordeal_check_audit)
