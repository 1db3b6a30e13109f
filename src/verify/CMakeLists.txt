module(verify DEPENDS base plan playbook probe run)
