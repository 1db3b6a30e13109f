module(simulation DEPENDS cli test_support)
