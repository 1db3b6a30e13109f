module(run DEPENDS base findings plan playbook platform cluster probe clients gates checks actions)
