"""What tests share: services, clients, projects and checks. No test is here."""
