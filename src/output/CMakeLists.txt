module(output DEPENDS base findings plan playbook net platform cluster probe run)
