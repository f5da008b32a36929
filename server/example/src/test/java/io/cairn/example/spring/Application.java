package io.cairn.example.spring;

import org.springframework.boot.autoconfigure.SpringBootApplication;

/** Stands for the application under test. */
@SpringBootApplication
class Application {}
