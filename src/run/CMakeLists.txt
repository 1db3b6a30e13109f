module(run DEPENDS base plan playbook platform cluster probe clients gates checks actions)
