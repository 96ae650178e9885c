ordeal_library(ordeal_real ordeal_env OpenSSL::SSL)
if(TARGET ordeal_server)
  ordeal_program(ordeal-broker main.cpp ordeal_testbroker ordeal_server ordeal_real)
endif()
