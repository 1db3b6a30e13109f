module(checks DEPENDS base findings nats rules plan playbook net platform cluster probe release config clients gates actions
       NO_UNITY check_certificates.cc check_files.cc preflight.cc)
