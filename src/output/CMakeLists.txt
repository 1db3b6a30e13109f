module(output DEPENDS base findings cluster probe run)
