module(run DEPENDS base findings rules plan playbook platform cluster backup probe clients gates checks actions)
