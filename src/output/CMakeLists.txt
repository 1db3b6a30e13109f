module(output DEPENDS base findings plan playbook platform cluster probe run)
