module(verify DEPENDS base findings plan playbook probe run)
