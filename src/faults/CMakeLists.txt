module(faults DEPENDS base plan playbook net platform actions run verify)
